-- wrk: PUT of a 256-byte value to one of 1,000 keys. Unlike in put.lua, every value is new, so every write adds a
-- version to the key's history.
local padding = string.rep("x", 244)
local n = 0
request = function()
  n = n + 1
  return wrk.format("PUT", string.format("/v1/kv/bench/key-%06d", n % 1000), nil,
    string.format("%012d", n) .. padding)
end
