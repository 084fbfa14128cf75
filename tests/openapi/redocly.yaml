extends:
  - recommended-strict
rules:
  # Some of Consul's operations, such as agent/leave, always fail.
  operation-2xx-response: off
