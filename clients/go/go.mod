module raftkv.example/raftkv/clients/go

go 1.19
