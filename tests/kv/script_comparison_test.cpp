#include <gtest/gtest.h>

#include <optional>
#include <ranges>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"
#include "kv/sha.hpp"
#include "proa/base/detail/ascii.hpp"
#include "tests/kv/reference_server.hpp"

// Goal: scripts and functions have the replies of Redis, byte for byte. Method: send the same ones
// to a redis-server and to a store, in RESP2 and in RESP3. Each line of the texts is a script;
// an indented one continues the line before it.

namespace proa::kv {
namespace {

constexpr std::string_view kReturnedValues = R"lua(
return
return nil, 1
return {true, false, 1.9, -1.9, 2^53, '', 'a\0b\r\n', {}, {{2}}, type, nil, 3}
redis.setresp(3) return {true, false}
return {KEYS, ARGV}
return {1, 2, a = 3, [4] = 4}
return setmetatable({}, {__index = function() error('asked') end})
return {{ok = 'fine\r\nso far'}, {err = 'MY error'}, {err = 'one'}, {ok = 1}, {err = {}}}
return {err = 'MY two\nlines'}
return {{double = 1.5}, {double = 1e100}, {double = 3}, {double = 1/0}, {double = '1'}}
return {{map = {a = {set = {b = 1}}}}, {map = {}}, {set = {}}, {map = 1}}
return {{big_number = '123456789012345678901234567890'}, {big_number = '1\r\n2'}}
return {verbatim_string = {format = 'md', string = 'a\nb'}}
return {{verbatim_string = {format = 'text', string = ''}}, {verbatim_string = {format = 'a'}}}
return {redis.status_reply('A b'), redis.error_reply('A b'), redis.error_reply('-A b\r\n')}
return {redis.error_reply('one'), redis.error_reply(''), redis.error_reply(1), redis.status_reply()}
local t = {} for i = 1, 100 do t = {t} end return t
)lua";

constexpr std::string_view kCommandsOfScripts = R"lua(
return {redis.call('set', 's', 'v'), redis.call('get', 's'), redis.call('get', 'no'),
  redis.call('incr', 'n')}
return {redis.call('set', 's', 'v').ok, type(redis.call('get', 'no')),
  type(redis.call('lpop', 'no', 1))}
redis.call('rpush', 'l', 1, 1.5, -0.0, 2^53, 1e15, 2^62, 1e100, 0.1 + 0.2, 1/3, 1e-7)
  return redis.call('lrange', 'l', 0, -1)
redis.call('hset', 'h', 'a', 1) redis.call('zadd', 'z', 1.5, 'm')
  return redis.call('sadd', 'e', 'x')
return {redis.call('hgetall', 'h'), redis.call('zscore', 'z', 'm'), redis.call('smembers', 'e'),
  redis.call('mget', 'no', 's')}
redis.setresp(3) return {redis.call('hgetall', 'h'), redis.call('zscore', 'z', 'm'),
  redis.call('smembers', 'e')}
redis.setresp(3) return {redis.call('hgetall', 'h').map.a, redis.call('smembers', 'e').set.x,
  type(redis.call('get', 'no'))}
redis.setresp(3) return {redis.call('zrange', 'z', 0, -1, 'withscores'),
  redis.call('info').verbatim_string.format}
redis.call('set', 'long', ('x'):rep(1e5)) return #table.concat(redis.call('mget', 'long', 's',
  'long'))
return {redis.call('ping'), redis.call('PING', 'a'), redis.call('echo', 1), #redis.call('time'),
  redis.pcall('ping', 1, 2)}
return {redis.call('select', 1), redis.call('get', 's'), redis.pcall('select', 16),
  redis.pcall('select', 'x')}
return {redis.call('blpop', 'no', 0), redis.call('bzpopmin', 'no', 0),
  redis.call('brpoplpush', 'no', 'l', 0)}
return {redis.call('publish', 'c', 'm'), redis.call('object', 'encoding', 'n'),
  redis.call('dbsize')}
return redis.call('incr', 's')
return redis.call('lpush', 's', (tostring(1))) -- )
return redis.pcall('lpush', 's', 1)
return {redis.pcall('lpush', 's', 1).err, pcall(redis.call, 'lpush', 's', 1)}
return {xpcall(function() redis.call('incr', 's') end, function(e) return e.err end)}
return {redis.pcall(), redis.pcall('get'), redis.pcall('nope'), redis.pcall('object', 'x'),
  redis.pcall('object')}
return {redis.pcall('get', {}), redis.pcall('get', nil), redis.pcall('get', true),
  redis.pcall('object|freq', 's')}
return {redis.pcall('multi'), redis.pcall('subscribe', 'c'), redis.pcall('eval', '', 0),
  redis.pcall('script', 'flush')}
return {redis.pcall('config', 'set', 'maxmemory', 1), redis.pcall('watch', 's'),
  redis.pcall('function', 'list')}
return coroutine.wrap(function() coroutine.yield(redis.call('get', 's')) end)()
return {redis.acl_check_cmd('set', 'a', 1), pcall(redis.acl_check_cmd, 'nope')}
redis.acl_check_cmd('get')
return {redis.sha1hex(''), redis.sha1hex(12), redis.replicate_commands(), redis.breakpoint(),
  redis.debug()}
return {redis.LOG_DEBUG, redis.LOG_WARNING, redis.REPL_ALL, redis.REPL_REPLICA, redis.REPL_AOF,
  redis.REPL_NONE}
return {redis.set_repl(redis.REPL_ALL), redis.log(redis.LOG_DEBUG, 'a', 1, {})}
redis.sha1hex()
redis.log(1)
redis.log('a', 'b')
redis.log(4, 'b')
redis.setresp(4)
redis.set_repl(9)
)lua";

constexpr std::string_view kErrorsOfLua = R"lua(
error('text')
error('text', 0)
error()
error(5)
error(true)
error({})
error({err = 'MY error'})
error(redis.error_reply('MY error'))
assert(false, 'text')
assert(nil)
x = 1
redis.call = 1
return unknown
local t = nil return t.x
local t = {} return t.x.y
local t = {} t.f()
return 1 + {}
return 'a' .. nil
return 1 < 'a'
return #5
return (
return 1LL
return 'open
local n = tonumber()
local n = math.floor('x')
math.random(0)
table.insert({}, 1, 2, 3)
return {pcall(error)}
return {pcall(error, {1})}
return {select(2, xpcall(error, error))}
return {xpcall(function(...) return 1, 2 end, error)}
return {pcall(pcall, error, 'text')}
)lua";

constexpr std::string_view kDialectOfLua = R"lua(
return {_VERSION, table.getn({1, 2}), math.mod(7, 3), math.mod(-7, 3), table.maxn({[5] = 1}),
  table.unpack == nil}
local t = {} for w in string.gfind('a b', '%a') do t[#t + 1] = w end return t
return {'\d\.\-\x41\z \u{41}\q', "\65\066\t\\d\"", '\'', [[\d]], #'\0'}
local goto, continue = 1, 2 return {goto, continue, ({goto = 3}).goto}
local function f(a, ...) return {a, arg.n, arg[1], arg[3]} end return f(1, 2, nil, 4)
local t = {f = function(...) (type)(1) return arg.n end} return t.f()
local function f(...) local n = 0 for _, arg in ipairs({...}) do n = n + arg end
  return n end return f(1, 2)
return {tostring(1e15), tostring(1e14), tostring(2^53), tostring(0.1), tostring(1/3),
  tostring(-1/0), 10/2 .. ''}
return {tostring(1700000000000), tostring(1700000000000 * 4096), tostring(1e100), tostring(nil),
  tostring(true)}
return {tostring(setmetatable({}, {__tostring = function()
  return 'own' end})), tostring({}):sub(1, 7)}
return string.format('%d %d %d %d %5.2f %s %x %05d %g %.0f', 1.9, -1.9, 2^53, '7', 1/3, 1.5, 255,
  42, 1e20, 2^60)
return string.format('%q %c %e %-5s| %% %.17g %o', 'a\n"b', 65, 1.5, 'a', 0.1, 8)
return {tonumber('0x10'), tonumber(' 5 '), tonumber('1e2'), tonumber('ff', 16),
  tonumber('') == nil, tonumber('5x') == nil}
return {tonumber(nil) == nil, tonumber(false) == nil, tonumber('1LL') == nil, '10' + 1, 7 % -3,
  -7 % 3, 0xA, 1e2, .5e1}
return {math.floor(-1.5), math.ceil(1.2), math.max(1, '3'), math.pow(2, 10), math.log10(1000),
  math.huge > 1, math.ldexp(1, 4)}
math.randomseed(7) return {math.random(1000), math.random(5, 500), tostring(math.random())}
return {bit.band(0xff, 15), bit.bor(1, 2, 4), bit.lshift(1, 31), bit.tohex(255),
  bit.tobit(2^32 + 1), bit.band(2^40 + 5, 0xfff)}
local t = {} for i = 1, 7900 do t[i] = i end return redis.call('rpush', 'many', unpack(t))
local t = {} for i = 1, 9000 do t[i] = i end return (pcall(unpack, t))
local t = {1, 2, 3} table.insert(t, 4) table.insert(t, 1, 0) table.insert(t, 9, 9)
  return {table.remove(t, 2), t, t[9]}
local t = {3, 1, 2} table.sort(t, function(a, b) return a > b end)
  return {table.concat(t, ','), table.remove({}) == nil}
local n = 0 table.foreach({1, 2}, function(_, v) n = n + v end) table.foreachi({3}, function(_,
  v) n = n + v end) return n
return {select('#', nil, nil), select(-1, 1, 2), ('x'):rep(3), ('abc'):byte(-1), ('abc'):sub(-2),
  ('a.b'):find('.', 1, true)}
return {loadstring('return ... + 1')(1), loadstring('(') == nil, loadstring('return KEYS[1]')()}
local p = {'return ', '4', '2'} return load(function() return table.remove(p, 1) end)()
return {rawget(_G, 'redis') == redis, rawget(_G, 'none') == nil, _G.type == type, type(redis),
  type(os.clock())}
local n = 0 for _ in pairs(bit) do n = n + 1 end return {n, getmetatable('').__index == nil}
return {cjson.encode({1, 'a', {b = 1.5}}), cjson.decode('{"a":[1,null]}').a[2] == cjson.null,
  cmsgpack.unpack(cmsgpack.pack({1, 'a'}))}
return {struct.unpack('dLc0', struct.pack('dLc0', 1, 2, 'ab'))}
)lua";

constexpr std::string_view kRegistrations = R"lua(
()
(1)
({}, f)
('a', 1)
('a-', f)
('a', f) redis.register_function('a', f)
{callback = f}
{function_name = 'a'}
{function_name = {}}
{function_name = 'a', callback = 1}
{function_name = 'a', callback = f, description = {}}
{function_name = 'a', callback = f, flags = 1}
{function_name = 'a', callback = f, flags = {'x'}}
{function_name = 'a', callback = f, x = 1}
{[true] = 1}
('a', f)
{function_name = 'A', callback = f, description = ''}
{function_name = 'a', callback = f, description = 'two words', flags = {'allow-stale', 'no-writes'}}
)lua";

class ScriptComparison : public testing::TestWithParam<Protocol> {
 protected:
  void SetUp() override {
    if (!ReferenceServer::is_installed()) GTEST_SKIP() << "redis-server is not installed";
    server_.emplace();
    store_.context.protocol = GetParam();
    if (GetParam() == Protocol::resp3) server_->ask({"HELLO", "3"});
  }

  void compare(const Words& words) {
    EXPECT_EQ(store_.resp(words), server_->ask(words)) << testing::PrintToString(words);
  }
  void compare_commands(std::initializer_list<std::string_view> lines) {
    for (const std::string_view line : lines)
      compare(words_of(line));
  }
  static Words lines_of(std::string_view text) {
    Words lines;
    for (const auto line : std::views::split(text, '\n')) {
      const std::string_view part{line};
      if (part.starts_with(' ')) {
        lines.back() += part.substr(1);
      } else if (!part.empty()) {
        lines.emplace_back(part);
      }
    }
    return lines;
  }
  void compare_scripts(std::string_view text) {
    for (const std::string& script : lines_of(text))
      compare({"EVAL", script, "1", "key", "first", ""});
  }
  static std::string payload_in(const std::string& resp) {
    const std::size_t start = resp.find('\n') + 1;
    return resp.substr(start, resp.size() - start - 2);
  }

  TestStore store_;
  std::optional<ReferenceServer> server_;
};

TEST_P(ScriptComparison, ValuesBecomeTheSameReplies) { compare_scripts(kReturnedValues); }
TEST_P(ScriptComparison, CommandsGiveTheSameValues) { compare_scripts(kCommandsOfScripts); }
TEST_P(ScriptComparison, ErrorsHaveTheSameTexts) { compare_scripts(kErrorsOfLua); }
TEST_P(ScriptComparison, TheDialectIsThatOfLua51) { compare_scripts(kDialectOfLua); }

TEST_P(ScriptComparison, ShebangsAndReadOnlyCallsHaveTheSameRules) {
  for (const std::string first :
       {"", "#!lua\n", "#!lua flags=\n", "#!lua flags=no-writes,allow-stale\n", "#!js\n",
        "#!lua  flags=allow-oom flags=no-cluster\r\n", "#!lua flags=a\n", "#!lua a=1\n",
        "#!lua "}) {
    for (const char* const body : {"return 1", "\nredis.call('del', 'k')",
                                   "return redis.call('publish', 'c', 'm')", "\n\nerror('x')"}) {
      compare({"EVAL", first + body, "0"});
      compare({"EVAL_RO", first + body, "0"});
      compare({"SCRIPT", "LOAD", first + body});
      compare({"EVALSHA_RO", sha1_of(first + body), "0"});
    }
  }
}

TEST_P(ScriptComparison, ScriptsAreStoredAlike) {
  const std::string name = sha1_of("return(1)");
  compare_commands({"EVAL return(1) -1", "EVAL return(1) 1", "EVAL return(1) x", "EVALSHA a x"});
  for (const char* const line :
       {"SCRIPT FLUSH x", "EVAL return(1) 0", "SCRIPT FLUSH ASYNC", "SCRIPT LOAD return(1)"}) {
    compare(words_of(line));
    compare({"SCRIPT", "EXISTS", name, "a"});
    compare({"EVALSHA", to_upper(name), "0"});
    compare({"EVALSHA", name, "1"});
  }
}

TEST_P(ScriptComparison, LibrariesAreCheckedAlike) {
  for (const char* const code : {"x", "#!lua", "#!lua\n", "#!js name=a\n", "#!lua name=a name=b\n",
                                 "#!lua x=a\n", "#!lua name=a-\n", "#!lua name=\n",
                                 "#!LUA name=\"a\"\n", "#!lua name=a\n(", "#!lua name=a\nx = 1"}) {
    compare({"FUNCTION", "LOAD", code});
  }
  for (const std::string& arguments : lines_of(kRegistrations)) {
    compare(
        {"FUNCTION", "LOAD", "REPLACE",
         "#!lua name=Lib\nlocal function f(keys, args) redis.call(args[1], keys[1]) return 1 end\n"
         "redis.register_function" +
             arguments});
    compare_commands({"FUNCTION LIST WITHCODE", "FUNCTION STATS", "FCALL a 1 k get",
                      "FCALL a 1 k del", "FCALL_RO a 1 k get"});
  }
  compare({"FUNCTION", "LOAD", "#!lua name=Lib\nredis.register_function('b', function() end)"});
  compare({"FUNCTION", "LOAD", "#!lua name=b\nredis.register_function('a', function() end)"});
  compare_commands({"FCALL a x", "FCALL a -1", "FCALL a 1", "FCALL b 0", "FUNCTION LOAD x y",
                    "FUNCTION LIST x", "FUNCTION LIST LIBRARYNAME", "FUNCTION LIST LIBRARYNAME l*",
                    "FUNCTION LIST LIBRARYNAME x*", "FUNCTION FLUSH x", "FUNCTION FLUSH x y",
                    "FUNCTION RESTORE x", "FUNCTION RESTORE x y", "FUNCTION RESTORE x y z",
                    "FLUSHALL", "FUNCTION DELETE lib", "FUNCTION DELETE Lib", "FUNCTION STATS"});
}

TEST_P(ScriptComparison, EachRestoresTheLibrariesOfTheOther) {
  compare({"FUNCTION", "LOAD",
           "#!lua name=a\nredis.register_function('f', function() return '" + std::string(99, 'x') +
               "' end)"});
  const std::string ours = payload_in(store_.resp({"FUNCTION", "DUMP"}));
  const std::string theirs = payload_in(server_->ask({"FUNCTION", "DUMP"}));
  compare({"FUNCTION", "FLUSH"});

  EXPECT_EQ(store_(Words{"FUNCTION", "RESTORE", theirs}), "OK");
  EXPECT_EQ(shown(server_->ask({"FUNCTION", "RESTORE", ours})), "OK");

  for (const char* const policy : {"APPEND", "REPLACE", "FLUSH"}) {
    compare({"FUNCTION", "RESTORE", ours, policy});
    compare_commands({"FUNCTION LIST WITHCODE", "FCALL f 0"});
  }
}

INSTANTIATE_TEST_SUITE_P(Both, ScriptComparison, testing::Values(Protocol::resp2, Protocol::resp3),
                         [](const auto& one) {
                           return one.param == Protocol::resp2 ? "Resp2" : "Resp3";
                         });

}  // namespace
}  // namespace proa::kv
