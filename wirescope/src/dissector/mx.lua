-- MessageX: a length and a JSON object. Members are fields, and Wireshark's JSON dissector shows the whole object.

protocol("mx", "MessageX", function(proto)
    local expert_info = {
        malformed = ProtoExpert.new("mx.malformed", "Malformed", expert.group.MALFORMED, expert.severity.ERROR),
        cut = ProtoExpert.new("mx.cut", "Not fully captured", expert.group.UNDECODED, expert.severity.NOTE),
    }
    proto.experts = expert_info
    local MAX_TEXT = 1048576
    -- Deeper texts are not passed to the JSON dissector.
    local MAX_DEPTH = 127

    local fields = {
        length = ProtoField.uint32("mx.length", "Length", base.DEC),
        json = ProtoField.string("mx.json", "Text", base.UNICODE),
        version = ProtoField.string("mx.version", "version"),
        type = ProtoField.string("mx.type", "type", base.UNICODE),
        command = ProtoField.string("mx.command", "command", base.UNICODE),
        event = ProtoField.string("mx.event", "event", base.UNICODE),
        requestId = ProtoField.string("mx.requestId", "requestId", base.UNICODE),
        success = ProtoField.string("mx.success", "success"),
        payload = ProtoField.string("mx.payload", "payload", base.UNICODE),
        error = ProtoField.string("mx.error", "error", base.UNICODE),
        code = ProtoField.string("mx.error.code", "code", base.UNICODE),
        message = ProtoField.string("mx.error.message", "message", base.UNICODE),
        member = ProtoField.string("mx.member", "Other member", base.UNICODE),
    }
    proto.fields = fields
    local MEMBERS = { "version", "type", "command", "event", "requestId", "success", "payload", "error" }
    for _, name in ipairs(MEMBERS) do
        MEMBERS[name] = true
    end

    -- The deepest nesting that `value_end` has found in this frame.
    local deepest = 0

    -- Returns the position after the string that starts at `at`.
    local function string_end(text, at)
        local from = at + 1
        while true do
            local stop = text:find('["\\]', from)
            if not stop then
                fail("a string does not end")
            elseif text:sub(stop, stop) == '"' then
                return stop + 1
            end
            from = stop + 2
        end
    end

    -- Returns the position after the value that starts at `at`.
    local function value_end(text, at)
        local first = text:sub(at, at)
        if first == '"' then
            return string_end(text, at)
        elseif first ~= "{" and first ~= "[" then
            local stop = text:match("^[%w%+%-%.]+()", at)
            return stop or fail(string.format("no value at byte %d of the text", at - 1))
        end
        local depth = 0
        while true do
            local stop = text:find('["{}%[%]]', at)
            if not stop then
                fail("an object or array does not end")
            end
            local found = text:sub(stop, stop)
            if found == '"' then
                at = string_end(text, stop)
            else
                depth = depth + ((found == "{" or found == "[") and 1 or -1)
                deepest = math.max(deepest, depth)
                at = stop + 1
                if depth == 0 then
                    return at
                end
            end
        end
    end

    -- Calls `give(name, from, to)` for each member of the object that starts at `at`. Positions count from 1.
    local function members(text, at, give)
        at = text:match("^%s*{%s*()", at) or fail("the text is not a JSON object")
        if text:sub(at, at) == "}" then
            return
        end
        while true do
            if text:sub(at, at) ~= '"' then
                fail(string.format("no member at byte %d of the text", at - 1))
            end
            local behind = string_end(text, at)
            local name = text:sub(at + 1, behind - 2)
            local from = text:match("^%s*:%s*()", behind) or fail("a member has no value")
            local to = value_end(text, from)
            give(name, from, to)
            local separator, next_at = text:match("^%s*([,}])%s*()", to)
            if separator == "}" then
                return
            elseif not separator then
                fail(string.format("no comma at byte %d of the text", to - 1))
            end
            at = next_at
        end
    end

    -- Returns true if a message contains a password: AUTH, and any other with a member `password`.
    local function has_password(text)
        local found = false
        members(text, 1, function(name, from, to)
            name = unescape(name):lower()
            local is_name = name == "command" or name == "event"
            found = found or name == "password" or is_name and unescape(text:sub(from, to - 1)):lower() == '"auth"'
            if text:sub(from, from) == "{" then
                members(text, from, function(inner)
                    found = found or unescape(inner):lower() == "password"
                end)
            end
        end)
        return found
    end

    -- Returns the queue that a payload names.
    local function queue_in(command, payload)
        return payload:match('"queueName"%s*:%s*"([^"]*)"') or payload:match('"sourceQueue"%s*:%s*"([^"]*)"')
            or payload:match('"queue"%s*:%s*{[^{}]-"name"%s*:%s*"([^"]*)"')
            or command == "QUEUE_DECLARE" and payload:match('"name"%s*:%s*"([^"]*)"') or nil
    end

    -- The members that are shown of a message with a password.
    local PUBLIC = { version = true, type = true, command = true, requestId = true }

    local function frame(tvb, pinfo, tree)
        local item, tvb = begin(proto, tvb, tree)
        guarded(item, expert_info, tvb, function()
            local input = reader(tvb, 0, tvb:len())
            local length_range = input:take(4, "length")
            local length = length_range:uint()
            item:add(fields.length, length_range)
            if length == 0 or length > MAX_TEXT then
                fail(string.format("invalid length %d: the rest of the stream is not read", length))
            end
            local start = input.at
            local range = input:take(length, "text")
            local text = range:raw()
            local found = {}
            deepest = 0
            local is_secret = has_password(text)
            -- Strings are shown without quotes, with their escapes.
            local function show(parent, key, from, to, label)
                local quoted = text:sub(from, from) == '"'
                local inner = quoted and to - from - 2 or to - from
                local place = start + from - 1 + (quoted and 1 or 0)
                local part = tvb(place, inner)
                local shown = parent:add_packet_field(fields[key], part, ENC_UTF_8)
                if label then
                    shown:prepend_text(label .. ": ")
                end
                found[key] = text:sub(place - start + 1, place - start + inner)
                return shown
            end
            members(text, 1, function(name, from, to)
                if is_secret and not PUBLIC[name] then
                    item:add(tvb(start + from - 1, to - from), "Hidden, because it may contain a password")
                elseif name == "error" and text:sub(from, from) == "{" then
                    local shown = show(item, "error", from, to)
                    members(text, from, function(inner, first, last)
                        if inner == "code" or inner == "message" then
                            show(shown, inner, first, last)
                        end
                    end)
                elseif MEMBERS[name] then
                    show(item, name, from, to)
                else
                    show(item, "member", from, to, name)
                end
            end)
            local about = found.command or found.event or ""
            local how = found.success == "false" and " failed: " .. (found.code or "") or found.success and " success" or ""
            local id = found.requestId and " id=" .. found.requestId or ""
            tell(string.format("%s %s%s%s", found.type or "?", about, id, how))
            local queue = queue_in(found.command, found.payload or "")
            if queue then
                tell("queue=" .. queue)
            end
            item:append_text(string.format(", %s %s", found.type or "?", about))
            if is_secret or deepest > MAX_DEPTH then
                return
            end
            item:add_packet_field(fields.json, range, ENC_UTF_8):set_hidden()
            add_json(item, range, pinfo)
        end)
    end

    local function length(tvb, offset)
        local text = prefix(tvb, offset)
        if text > 0 and text <= MAX_TEXT then
            return text + 4
        end
    end

    local function plausible(tvb)
        local text = length(tvb, 0)
        if not text or text < 6 then
            return false
        end
        local head = tvb:len() > 4 and tvb(4, math.min(tvb:len() - 4, 60)):raw() or ""
        local rest = head:match("^%s*{%s*(.?)")
        return rest == "" or rest == '"' or rest == "}"
    end

    register(proto, "MessageX", "5678", length, plausible, frame)
end)
