-- wrk: PUT to the URL, with the script's argument as the body. Each %d in it becomes a new number.
local template
local n = 0
init = function(args)
  template = args[1] or ""
end
request = function()
  n = n + 1
  return wrk.format("PUT", nil, nil, (template:gsub("%%d", n)))
end
