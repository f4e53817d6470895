package service

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
	"service/first"
)

func edit(ctx context.Context, meals first.MealClient) {
	meals.Edit(ctx, "m-1", first.MealEditOptional{Note: first.Ptr("hot")}) // renamed
}

func cook(ctx context.Context, job *first.MealJob) (first.MealServeResult, error) {
	food := job.Order.Attributes.Dish // renamed
	if job.Attempt == 1 || job.Lost() {
		return first.MealServeResult{}, errors.New("burnt")
	}
	_, err := job.Send(ctx, first.MealEditResult{Note: first.Ptr("hot")}) // renamed

	heat := first.MealHeatMild // renamed

	return first.MealServeResult{Tray: &food, Heat: &heat, Cents: first.Ptr(int64(job.Attempt))}, err // renamed
}

func TestWorker(t *testing.T) {
	ctx, client := context.Background(), quordertest.Start(t, "meal.yaml").Client
	client.Create(ctx, "m-1", "meal", quorder.Attributes{"dish": "soup"}, quorder.WithMachineVersion(1)) // stored

	err := first.NewMealClient(client).WorkThenServe(ctx, first.MealStatePlaced, "cook", cook, // renamed
		quorder.WithFailed("give_back"), quorder.WithRetry(time.Millisecond), quorder.WithWait(0))
	order, _ := client.Get(ctx, "m-1")
	if err != nil || fmt.Sprint(order.Attributes) != "map[cents:2 dish:soup heat:MILD note:hot tray:soup]" { // stored
		t.Fatal(err, order)
	}
}
