# Reduces the responses of /v1/agent/services and /v1/agent/checks to what the definitions determine.
# The status of the checks "alias" and "page" depends on when they run.
(.[0] | to_entries | sort_by(.key)[].value | select(.Service != "consul")
  | {ID, Service, Address, Port, Weights, EnableTagOverride, Tags: (.Tags // []), Meta: (.Meta // {}),
     Wan: .TaggedAddresses.wan, Native: (.Connect.Native // false)}),
(.[1] | to_entries | sort_by(.key)[].value | select(.CheckID != "serfHealth")
  | {CheckID, Name, Notes, ServiceID, Status: (if .Name == "alias" or .Name == "page" then null else .Status end)})
