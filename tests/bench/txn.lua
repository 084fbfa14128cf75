-- wrk: transactions that set 64 of 1,000 keys to values of 256 bytes.
-- With the argument "new", every write changes its key. Otherwise the keys already have these values, as when a tree is
-- imported again: the transactions are logged and applied, but add no versions.
local OPERATIONS, KEYS = 64, 1000
local requests = {}
local n = 0

init = function(args)
  -- After 125 transactions, each key has been written eight times, with eight different values if they are new.
  for r = 0, 124 do
    local operations = {}
    for i = r * OPERATIONS, (r + 1) * OPERATIONS - 1 do
      local version = args[1] == "new" and math.floor(i / KEYS) or 0
      operations[#operations + 1] = string.format('{"KV":{"Verb":"set","Key":"bench/key-%06d","Value":"%04d%seA=="}}',
        i % KEYS, version, string.rep("eHh4", 84))
    end
    requests[r + 1] = wrk.format("PUT", nil, nil, "[" .. table.concat(operations, ",") .. "]")
  end
end

request = function()
  n = n + 1
  return requests[n % #requests + 1]
end
