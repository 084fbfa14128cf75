# Blocks, comments, escape sequences and heredocs.
datacenter = "dc1"
service {
  name = "web" // the ID defaults to the name
  port = 0x1f90
  tags = ["a\tb", "\u00e9\x41\101\U0001F600", "${x["y"]}",]
  tags = ["second"]
  /* A comment
     of two lines. */
  meta { version = "1", "build-id" = "" }
  weights { passing = 5 }
  tagged_addresses "wan" { address = "192.0.2.1" port = 80 }
  check {
    ttl   = "1h"
    notes = <<-END
      first
        second
      END
  }
  checks = [
    {
      name     = "page"
      http     = "http://localhost:1/"
      interval = "1h"
      header   = { Accept = ["text/plain"] }
      notes    = <<END
 kept "as is" \n
END
    },
  ]
}
services { name = "repeated" id = "repeated-1" port = 1 }
services { name = "repeated" id = "repeated-2" port = 2 }
