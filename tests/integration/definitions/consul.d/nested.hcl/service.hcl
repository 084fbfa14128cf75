service { name = "not-read" }
