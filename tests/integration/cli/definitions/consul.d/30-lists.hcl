services = [
  { name = "repeated", id = "repeated-2", port = 3, weights = { passing = 2, warning = 0 } },
  { name = "native", connect = { native = true } },
]
check = { id = "native-alias", name = "alias", service_id = "native", alias_service = "db-1" }
