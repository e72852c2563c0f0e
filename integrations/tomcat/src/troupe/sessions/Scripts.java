package troupe.sessions;

/**
 * The Lua scripts that change the hash of a session, each in one atomic step. Running one twice
 * is harmless. docs/redis/sessions.md describes the fields.
 */
final class Scripts {
  /**
   * The key outlives its session, so that a Tomcat can give the attributes to the listeners. The
   * field `:accessed` has the real end. It counts only while the key has the expiry that the
   * field names: earlier releases and the HTTP port renew the key alone.
   */
  private static final String COMMON =
      """
      local key = KEYS[1]
      local clock = redis.call('TIME')
      local now = clock[1] * 1000 + math.floor(clock[2] / 1000)
      local times, moved, ended = unpack(redis.call('HMGET', key, ':times', ':moved', ':ended'))
      local function idle_ms()
        return 1000 * (tonumber(string.match(times, ' (%-?%d+)')) or 0)
      end
      local function read_access()
        local accessed, ends, expiry = string.match(
          redis.call('HGET', key, ':accessed') or '', '^(%d+) (%-?%d+) (%-?%d+)$')
        if tonumber(expiry or '') == redis.call('PEXPIRETIME', key) then
          return tonumber(accessed), tonumber(ends)
        end
      end
      local function write_access(accessed, ends, expiry)
        redis.call('HSET', key, ':accessed',
          string.format('%.0f %.0f %.0f', accessed, ends, expiry))
        if expiry < 0 then
          redis.call('PERSIST', key)
        else
          redis.call('PEXPIREAT', key, string.format('%.0f', expiry))
        end
      end
      """;

  /**
   * Arguments: `create`, `reserved` to create only what `RESERVE` has prepared, `change`, or
   * `early` for the new id of a move that is under way; the time of access, or nothing to keep
   * the expiry; the milliseconds since the last use; the precision; the grace; the number of
   * fields to remove; their names; names and values to set.
   *
   * <p>Returns 1 if it has written, the new id or nil, and the milliseconds left or -1.
   */
  static final String WRITE =
      COMMON
          + """
          local how, accessed, before = ARGV[1], tonumber(ARGV[2]), times
          local precision, grace = tonumber(ARGV[4]), tonumber(ARGV[5])
          if how == 'reserved' then
            how = redis.call('HGET', key, ':version') == 'reserved' and 'create' or 'change'
          end
          if not times and how == 'create' then
            redis.call('DEL', key)
            moved = false
          elseif not times and (how == 'change' or moved or ended) then
            return {0, moved, -1}
          end
          local first = 7 + ARGV[6]
          for i = 7, first - 1 do redis.call('HDEL', key, ARGV[i]) end
          for i = first, #ARGV, 2 do redis.call('HSET', key, ARGV[i], ARGV[i + 1]) end
          times = redis.call('HGET', key, ':times')
          if not times then
            redis.call('PEXPIRE', key, grace, 'NX')
          end
          if not times or not accessed then
            return {1, moved, -1}
          end
          local idle = idle_ms()
          local accessed_before, ends_before = read_access()
          accessed = math.max(accessed, accessed_before or 0)
          if idle <= 0 then
            write_access(accessed, -1, -1)
            return {1, moved, -1}
          end
          precision = math.min(precision, idle / 10)
          local ends = math.max(now, now - ARGV[3] + idle + precision)
          if times == before then ends = math.max(ends, ends_before or 0) end
          write_access(accessed, ends, ends + math.max(grace, idle / 10 - precision))
          return {1, moved, ends - now}
          """;

  /**
   * Arguments: `due` to end only an expired session, `now` to end it unless a move is under way,
   * or `force`; a random token of the caller; the grace; the channel; the id.
   *
   * <p>Returns `ended` and the fields, `alive` and the milliseconds left or -1, `moved` or
   * `moving` and the new id, or `gone`. The fields remain for a caller whose reply was lost.
   */
  static final String END =
      "#!lua flags=allow-oom\n"
          + COMMON
          + """
          local how, token, grace = ARGV[1], ARGV[2], tonumber(ARGV[3])
          if not times then
            if ended and string.sub(ended, 1, #token) == token then
              return {'ended', redis.call('HGETALL', key)}
            elseif moved then
              return {'moved', moved}
            elseif how == 'due' and not ended and redis.call('EXISTS', key) == 1 then
              return {'alive', redis.call('PTTL', key)}
            end
            return {'gone'}
          end
          if how == 'due' then
            local accessed, ends = read_access()
            if not accessed then
              ends = redis.call('PEXPIRETIME', key)
              if ends >= 0 then
                write_access(math.max(0, math.min(now, ends - idle_ms() * 1.1)), ends, ends + grace)
              end
            end
            if ends < 0 or ends > now then
              return {'alive', math.max(ends - now, -1)}
            end
          elseif how == 'now' and moved then
            return {'moving', moved}
          end
          redis.call('HSET', key, ':ended', token .. ' ' .. times, ':version', token)
          redis.call('HDEL', key, ':times')
          redis.call('PEXPIRE', key, grace)
          redis.call('PUBLISH', ARGV[4], ARGV[5])
          return {'ended', redis.call('HGETALL', key)}
          """;

  /** Deletes a hash that is no session. Another session may have got its id meanwhile. */
  static final String CLEAR =
      """
      #!lua flags=allow-oom
      if redis.call('HEXISTS', KEYS[1], ':times') == 0 then redis.call('DEL', KEYS[1]) end
      """;

  /** Creates a hash that is no session yet. Argument: its life in milliseconds. */
  static final String RESERVE =
      """
      if redis.call('HEXISTS', KEYS[1], ':times') == 0 then
        redis.call('HSET', KEYS[1], ':version', 'reserved')
        redis.call('PEXPIRE', KEYS[1], ARGV[1])
      end
      """;

  /** Takes back a reservation. Returns 0 if it was used. */
  static final String CANCEL =
      """
      #!lua flags=allow-oom
      local version = redis.call('HGET', KEYS[1], ':version')
      if version ~= 'reserved' and version ~= 'cancelled' then return 0 end
      redis.call('HSET', KEYS[1], ':version', 'cancelled')
      return 1
      """;

  /** Argument: a new id. Returns the new id that was named first, or nil without a session. */
  static final String BEGIN_MOVE =
      """
      if redis.call('HEXISTS', KEYS[1], ':times') == 1 then
        redis.call('HSETNX', KEYS[1], ':moved', ARGV[1])
      end
      return redis.call('HGET', KEYS[1], ':moved')
      """;

  /**
   * Fills the hash of the new id, unless another server has done so. Arguments: its life in
   * milliseconds or -1; names and values.
   */
  static final String COPY =
      COMMON
          + """
          if times or moved or ended then return end
          for i = 2, #ARGV, 2 do redis.call('HSETNX', key, ARGV[i], ARGV[i + 1]) end
          if ARGV[1] == '-1' then
            redis.call('PERSIST', key)
          else
            redis.call('PEXPIRE', key, ARGV[1])
          end
          """;

  /**
   * Empties the hash of the old id. Arguments: its life in milliseconds; the channel; the id; the
   * names of fields. Returns 0 if the session has ended under the old id meanwhile.
   */
  static final String FINISH_MOVE =
      COMMON
          + """
          if not times then return (moved and not ended) and 1 or 0 end
          for i = 4, #ARGV do redis.call('HDEL', key, ARGV[i]) end
          redis.call('PEXPIRE', key, ARGV[1])
          redis.call('PUBLISH', ARGV[2], ARGV[3])
          return 1
          """;

  static Command call(String script, String key) {
    return new Command("EVAL", script, "1", key);
  }

  private Scripts() {}
}
