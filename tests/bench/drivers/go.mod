module quorder.example/drivers

go 1.27

require (
	github.com/jackc/pgx/v5 v5.14.1
	quorder.example/quorder v0.0.0-00010101000000-000000000000
)

require (
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/vmihailenco/msgpack/v5 v5.4.1 // indirect
	github.com/vmihailenco/tagparser/v2 v2.0.0 // indirect
	golang.org/x/text v0.45.0 // indirect
)

replace quorder.example/quorder => ../../../src/client/go
