<?php
// Uses the generated client in the current directory, for php_test.py: orders.php URL
declare(strict_types=1);

require 'GuzzleHttp/autoload.php';
require 'quorder/vendor/autoload.php';

use Quorder\Api\DefaultApi;
use Quorder\Model\{CreateOrderRequest, Problem, SendEventRequest};

set_error_handler(fn (int $level, string $message) => throw new ErrorException($message));

function expect(mixed $expected, mixed $actual): void
{
    if ($expected !== $actual) {
        throw new LogicException('expected ' . json_encode($expected) . ', got ' . var_export($actual, true));
    }
}

function expectRejection(int $status, string $code, callable $call): void
{
    try {
        $call();
    } catch (Quorder\ApiException $error) {
        $problem = $error->getResponseObject();
        expect(Problem::class, $problem::class);
        expect([$status, $code, false], [$error->getCode(), $problem->getCode(), $problem->getApplied()]);
        return;
    }
    throw new LogicException("expected $code");
}

function ids(array $orders): array
{
    return array_map(fn (?object $order) => $order?->getId(), $orders);
}

$config = (new Quorder\Configuration())->setHost($argv[1]);
$api = new DefaultApi(config: $config);
expectRejection(401, 'unauthorized', fn () => $api->getOrder('none'));
$config->setAccessToken(getenv('QUORDER_TOKEN'));

// Create and retry.
$basket = ['customer_id' => 'c-8', 'total_cents' => 500, 'currency' => 'EUR'];
$request = new CreateOrderRequest(['machine' => 'order', 'attributes' => $basket]);
$created = $api->createOrder($request, idempotency_key: 'first');
$retried = $api->createOrder($request, idempotency_key: 'first');
$first = $created->getId();
expect([false, true], [$created->getReplayed(), $retried->getReplayed()]);
expect([$first, $created->getSeq()], [$retried->getId(), $retried->getSeq()]);
$second = $api->createOrder($request, idempotency_key: 'second')->getId();

// Pay.
$payment = new SendEventRequest(['attributes' => ['payment_id' => 'p-9']]);
$pay = fn (string $version) => $api->sendEvent($first, 'pay', if_match: $version, send_event_request: $payment);
expectRejection(412, 'version_conflict', fn () => $pay('"7"'));
expect('PAID', $pay('"1"')->getTo());
expectRejection(409, 'invalid_transition', fn () => $pay('*'));
expectRejection(403, 'forbidden', fn () => $api->sendEvent($second, 'cancel'));

// Look up.
$order = $api->getOrder($first);
expect(['PAID', 500], [$order->getState(), $order->getAttributes()['total_cents']]);
expect(['integer', $created->getAt()], [gettype($created->getAt()), $order->getCreatedAt()]);
expect('expire', $api->getOrder($second)->getDeadline()->getEvent());
expect('CREATED', $api->getOrder($first, as_of: $created->getAt())->getState());
expect([$second, null, $first], ids($api->lookUpOrders([$second, 'none', $first])->getOrders()));

// List.
$query = ['machine' => 'order', 'match' => ['customer_id=c-8']];
expect([$first, $second], ids($api->listOrders(...$query, descending: false)->getOrders()));
$page = $api->listOrders(...$query, descending: true, limit: 1);
$next = $api->listOrders(...$query, descending: true, limit: 1, cursor: $page->getCursor());
expect([$second, $first], ids([...$page->getOrders(), ...$next->getOrders()]));

// Empty attributes, and values with several possible types.
$seat = new CreateOrderRequest(['machine' => 'seat', 'attributes' => [], 'first_of' => ['seat' => ['1a']]]);
expect('1a', $api->createOrder($seat)->getChosen());
$row = new CreateOrderRequest(['machine' => 'seat', 'first_of' => ['rows' => [['2', '3']]]]);
expect(['2', '3'], $api->createOrder($row)->getChosen());
$batch = ['atomic' => false, 'operations' => [['op' => 'transition', 'id' => 'none', 'event' => 'pay']]];
expect('not_found', $api->executeBatch($batch)->getResults()[0]->getError()[2]->code);

echo "passed\n";
