-- Primacy's two additions to HAProxy. See ../guides/applications.md.

-- 1. Lets a new connection wait while the primary changes. The pooler adapter sets the time at which that wait ends.
core.register_action("primacy-hold", {"tcp-req"}, function(txn)
  local variable = "proc.primacy_hold_" .. txn.f:be_name():gsub("%W", "_")
  while (txn:get_var(variable) or 0) > txn.f:date() do
    -- After a reload, this worker would never learn of the new primary. And a client that has left needs none.
    if txn.sf:stopping() == "1" or not txn.req:may_recv() then
      return act.DENY
    end
    core.msleep(50)
  end
end)

-- 2. Cuts the connections that HAProxy opened before a reload, once their server is down.
-- An old worker keeps its connections, but makes no health checks. It takes commands only through the master's socket,
-- and access to that is as good as root's. So each old worker asks the newest one, through the frontend `old-workers`.

local PORT = 5002

-- A new worker marks a server down at its first failed check, even if only the agent restarts.
-- So the clients stay for this many seconds, unless the backend has another server for them.
local GRACE_PERIOD = 15

local function fetch_statistics()
  local socket = core.tcp()
  socket:settimeout(3)
  local page = socket:connect("127.0.0.1", PORT) and socket:send("GET /;csv HTTP/1.0\r\n\r\n") and socket:receive("*a")
  socket:close()
  return page or ""
end

-- HAProxy never moves these columns.
local function parse_rows(page)
  local rows = {}
  for line in page:gmatch("[^\n]+") do
    local columns = {}
    for column in line:gmatch("([^,]*),") do
      table.insert(columns, column)
    end
    if columns[37] then
      rows[columns[1] .. "/" .. columns[2]] = {status = columns[18], seconds = tonumber(columns[24]), check = columns[37]}
    end
  end
  return rows
end

-- A new worker also calls a server UP until its first check has ended.
local function has_working_server(rows, backend_name, backend)
  for name in pairs(backend.servers) do
    local row = rows[backend_name .. "/" .. name]
    if row and row.status:match("^UP") and not row.check:match("INI") then
      return true
    end
  end
  return false
end

local function cut_connections()
  local rows = parse_rows(fetch_statistics())
  for backend_name, backend in pairs(core.backends) do
    local is_replaced = has_working_server(rows, backend_name, backend)
    for name, server in pairs(backend.servers) do
      local row = rows[backend_name .. "/" .. name] or {status = ""}
      local is_down = row.status:match("^DOWN")
      local is_out = is_down or (is_replaced and row.status:match("^MAINT"))
      if (is_down and is_replaced) or (is_out and row.seconds >= GRACE_PERIOD) then
        server:shut_sess()
      end
    end
  end
end

core.register_task(function()
  while true do
    core.sleep(1)
    if core.get_info().Stopping == 1 then
      -- An error would end this task for good.
      local succeeded, failure = pcall(cut_connections)
      if not succeeded then
        core.Warning("cannot cut old connections: " .. tostring(failure))
      end
    end
  end
end)
