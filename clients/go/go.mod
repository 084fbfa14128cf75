module raftkv.example/raftkv.git/clients/go

go 1.27
