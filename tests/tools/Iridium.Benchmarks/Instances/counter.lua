-- Calls counters with wrk, and checks each reply. Wrk.cs passes the arguments.
local path, body, first, keys, run
calls, wrong = 0, 0

function init(args)
  path, body, first, keys, run = args[1], args[2], tonumber(args[3]), tonumber(args[4]), args[5]
  wrk.headers["Content-Type"] = "application/json"
end

-- The same as CounterService.Key.
local function key(number)
  return string.format("user-%08x", number * 2654435761 % 4294967296)
end

function request()
  local number = first + (keys > 0 and calls % keys or calls)
  calls = calls + 1
  if run ~= "-" then wrk.headers["Idempotency-Key"] = key(calls) .. run end
  return wrk.format("POST", string.format(path, key(number)), nil, body)
end

-- A new counter returns 1, and any other more.
function response(status, headers, text)
  if status ~= 200 or (tonumber(text) == 1) ~= (keys == 0) then wrong = wrong + 1 end
end

local thread
function setup(own) thread = own end

function done(summary, latency)
  local failed = thread:get("wrong") + summary.errors.connect + summary.errors.read + summary.errors.write
  print(string.format("%d %d %d %d %d", thread:get("calls"), summary.requests, failed, summary.duration, latency:percentile(50)))
end
