module driver

go 1.27

require raftkv.example/raftkv.git/clients/go v0.0.0

replace raftkv.example/raftkv.git/clients/go => ../../../clients/go
