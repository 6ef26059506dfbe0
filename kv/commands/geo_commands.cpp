#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "kv/commands/computed.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/geo_grid.hpp"
#include "kv/commands/sorted_set_support.hpp"

namespace proa::kv {
namespace {

// A parser that returns nothing or false has written the error.

std::optional<geo::Point> parse_geo_point(const Call& call, std::size_t at) {
  const std::optional<double> longitude = call.number(at);
  const std::optional<double> latitude = longitude ? call.number(at + 1) : std::nullopt;
  if (!latitude) return std::nullopt;
  const geo::Point point{*longitude, *latitude};
  if (geo::is_on_grid(point)) return point;
  call.reply.error(std::format("ERR invalid longitude,latitude pair {:f},{:f}", point.longitude,
                               point.latitude));
  return std::nullopt;
}

/// Returns its length in meters.
std::optional<double> parse_geo_unit(const Call& call, std::size_t at) {
  if (call.is(at, "m")) return 1;
  if (call.is(at, "km")) return 1000;
  if (call.is(at, "ft")) return 0.3048;
  if (call.is(at, "mi")) return 1609.34;
  call.reply.error("ERR unsupported unit provided. please use M, KM, FT, MI");
  return std::nullopt;
}

void write_geo_distance(ReplyWriter& reply, double distance) {
  const auto parts = static_cast<std::int64_t>(std::rint(distance * 10000));
  reply.bulk(std::format("{}.{:04}", parts / 10000, parts % 10000));
}

void write_geo_point(ReplyWriter& reply, geo::Point point) {
  reply.array(2);
  reply.number(point.longitude);
  reply.number(point.latitude);
}

std::optional<geo::Point> geo_point_of(const SortedSet& set, std::string_view member) {
  return set.score_of(member).transform(geo::point_of);
}

bool take_geoadd_option(const Call& call, std::size_t at, AddOptions& options) {
  if (call.is(at, "nx")) return options.only_new = true;
  if (call.is(at, "xx")) return options.only_existing = true;
  if (call.is(at, "ch")) return options.counts_changes = true;
  return false;
}

void geoadd(Call& call) {
  AddOptions options;
  std::size_t first = 2;
  while (take_geoadd_option(call, first, options))
    ++first;
  const std::size_t words = call.args.size() - first;
  if (words == 0 || words % 3 != 0 || (options.only_new && options.only_existing)) {
    return call.reply.syntax_error();
  }
  for (std::size_t at = first; at < call.args.size(); at += 3) {
    if (!parse_geo_point(call, at)) return;
  }
  auto* set = call.keys.write<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  MemberAdder adder(call, *set, options);
  for (std::size_t at = first; at < call.args.size(); at += 3) {
    adder.add(call.args[at + 2], geo::score_of(*parse_geo_point(call, at)));
  }
  adder.finish();
}

void geodist(Call& call) {
  if (call.args.size() > 5) return call.reply.syntax_error();
  const std::optional<double> unit = call.args.size() == 5 ? parse_geo_unit(call, 4) : 1;
  const auto* set = unit ? call.keys.read<SortedSet>(call.args[1]) : nullptr;
  if (set == nullptr) return;
  const std::optional<geo::Point> from = geo_point_of(*set, call.args[2]);
  const std::optional<geo::Point> to = geo_point_of(*set, call.args[3]);
  if (!from || !to) return call.reply.nil();
  write_geo_distance(call.reply, geo::meters_between(*from, *to) / *unit);
}

void geohash(Call& call) {
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  call.reply.array(call.args.size() - 2);
  for (const std::string_view member : call.args.subspan(2)) {
    call.reply.bulk_or_nil(geo_point_of(*set, member).transform(geo::geohash_of));
  }
}

void geopos(Call& call) {
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  call.reply.array(call.args.size() - 2);
  for (const std::string_view member : call.args.subspan(2)) {
    const std::optional<geo::Point> point = geo_point_of(*set, member);
    point ? write_geo_point(call.reply, *point) : call.reply.nil_array();
  }
}

/// One command that searches an area.
class GeoSearch {
 public:
  /// How the arguments give the area: GEORADIUS and GEORADIUSBYMEMBER have it after the key.
  enum class Form : std::uint8_t { around_point, around_member, options };

  GeoSearch(Call& call, Form form) : call_(call), form_(form) {}

  void run() {
    if (form_ == Form::options && call_.command.has(kWrite)) destination_ = call_.args[at_++];
    set_ = call_.keys.read<SortedSet>(call_.args[at_++]);
    if (set_ == nullptr || !read_leading_area()) return;
    while (at_ < call_.args.size()) {
      if (!read_option()) return;
    }
    if (!check_options() || (!destination_ && !call_.reply.is_wanted())) return;
    const std::vector<geo::Found> found = find();
    destination_ ? store(found) : reply(found);
  }

 private:
  enum class Center : std::uint8_t { none, point, member };
  enum class Shape : std::uint8_t { none, circle, box };
  enum class Order : std::uint8_t { none, ascending, descending };

  bool refuse(std::string_view error = "ERR syntax error") {
    call_.reply.error(error);
    return false;
  }

  /// Passes the next argument if it is `word` and has enough arguments after it.
  bool take(std::string_view word, std::size_t values = 0) {
    if (!call_.is(at_, word) || at_ + values >= call_.args.size()) return false;
    ++at_;
    return true;
  }

  bool read_leading_area() {
    if (form_ == Form::options) return true;
    if (form_ == Form::around_point) return read_point() && read_circle();
    if (!set_->empty()) return read_member() && read_circle();
    at_ += 3;  // Redis does not check them for an absent key
    return true;
  }

  bool read_point() {
    const std::optional<geo::Point> point = parse_geo_point(call_, at_);
    at_ += 2;
    center_ = Center::point;
    area_.center = point.value_or(geo::Point{});
    return point.has_value();
  }

  bool read_member() {
    const std::optional<geo::Point> point = geo_point_of(*set_, call_.args[at_++]);
    center_ = Center::member;
    area_.center = point.value_or(geo::Point{});
    return point || set_->empty() || refuse("ERR could not decode requested zset member");
  }

  bool read_circle() {
    const std::optional<double> radius = call_.number(at_++, "ERR need numeric radius");
    if (!radius) return false;
    if (*radius < 0) return refuse("ERR radius cannot be negative");
    return read_unit(Shape::circle, *radius, *radius);
  }

  bool read_box() {
    const std::optional<double> width = call_.number(at_++, "ERR need numeric width");
    const auto height = width ? call_.number(at_++, "ERR need numeric height") : std::nullopt;
    if (!height) return false;
    if (*width < 0 || *height < 0) return refuse("ERR height or width cannot be negative");
    return read_unit(Shape::box, *width / 2, *height / 2);
  }

  bool read_unit(Shape shape, double half_width, double half_height) {
    const std::optional<double> unit = parse_geo_unit(call_, at_++);
    if (!unit) return false;
    unit_ = *unit;
    shape_ = shape;
    area_ = {area_.center, shape == Shape::box, half_width * unit_, half_height * unit_};
    return true;
  }

  bool read_count() {
    const std::optional<std::int64_t> count = call_.integer(at_++);
    if (!count) return false;
    if (*count <= 0) return refuse("ERR COUNT must be > 0");
    count_ = static_cast<std::size_t>(*count);
    return true;
  }

  bool read_destination(bool stores_distances) {
    destination_ = call_.args[at_++];
    stores_distances_ = stores_distances;
    return true;
  }

  bool sort_in(Order order) {
    order_ = order;
    return true;
  }

  bool read_option() {
    if (take("withdist")) return with_distance_ = true;
    if (take("withhash")) return with_hash_ = true;
    if (take("withcoord")) return with_point_ = true;
    if (take("any")) return takes_any_ = true;
    if (take("asc")) return sort_in(Order::ascending);
    if (take("desc")) return sort_in(Order::descending);
    if (take("count", 1)) return read_count();
    if (form_ == Form::options) return read_search_option();
    if (!call_.command.has(kWrite)) return refuse();
    if (take("store", 1)) return read_destination(false);
    return take("storedist", 1) ? read_destination(true) : refuse();
  }

  bool read_search_option() {
    if (destination_ && take("storedist")) return stores_distances_ = true;
    if (center_ != Center::point && take("frommember", 1)) return read_member();
    if (center_ != Center::member && take("fromlonlat", 2)) return read_point();
    if (shape_ != Shape::box && take("byradius", 2)) return read_circle();
    if (shape_ != Shape::circle && take("bybox", 3)) return read_box();
    return refuse();
  }

  std::size_t details() const {
    return std::size_t{with_distance_} + std::size_t{with_hash_} + std::size_t{with_point_};
  }

  bool check_options() {
    if (destination_ && details() > 0) {
      return refuse(
          std::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                      form_ == Form::options ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"));
    }
    if (form_ == Form::options && (center_ == Center::none || shape_ == Shape::none)) {
      return refuse(
          std::format("ERR exactly one of {} can be specified for {}",
                      center_ == Center::none ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX",
                      call_.args[0]));
    }
    return !takes_any_ || count_ || refuse("ERR the ANY argument requires COUNT argument");
  }

  std::vector<geo::Found> find() const {
    std::vector<geo::Found> found = geo::search(*set_, area_, takes_any_ ? *count_ : SIZE_MAX);
    if (order_ == Order::descending) {
      std::ranges::stable_sort(found, std::greater{}, &geo::Found::meters);
    } else if (order_ == Order::ascending || (count_ && !takes_any_)) {
      std::ranges::stable_sort(found, {}, &geo::Found::meters);
    }
    found.resize(std::min(found.size(), count_.value_or(SIZE_MAX)));
    return found;
  }

  void reply(const std::vector<geo::Found>& found) {
    ReplyWriter& out = call_.reply;
    out.array(found.size());
    for (const auto& [element, meters] : found) {
      if (details() > 0) out.array(1 + details());
      out.bulk(element.member);
      if (with_distance_) write_geo_distance(out, meters / unit_);
      if (with_hash_) out.integer(static_cast<std::int64_t>(element.score));
      if (with_point_) write_geo_point(out, geo::point_of(element.score));
    }
  }

  void store(const std::vector<geo::Found>& found) {
    SortedSet result;
    for (const auto& [element, meters] : found) {
      result.add(element.member, stores_distances_ ? meters / unit_ : element.score);
    }
    store_computed(call_, *destination_, std::move(result),
                   form_ == Form::options ? "geosearchstore" : "georadiusstore");
  }

  Call& call_;
  Form form_;
  std::size_t at_ = 1;  ///< the next argument
  const SortedSet* set_ = nullptr;
  geo::Area area_ = {};
  double unit_ = 1;  ///< in meters
  Center center_ = Center::none;
  Shape shape_ = Shape::none;
  Order order_ = Order::none;
  std::optional<std::size_t> count_ = {};
  std::optional<std::string_view> destination_ = {};
  bool takes_any_ = false;
  bool with_distance_ = false;
  bool with_hash_ = false;
  bool with_point_ = false;
  bool stores_distances_ = false;
};

void georadius(Call& call) { GeoSearch(call, GeoSearch::Form::around_point).run(); }
void georadiusbymember(Call& call) { GeoSearch(call, GeoSearch::Form::around_member).run(); }
void geosearch(Call& call) { GeoSearch(call, GeoSearch::Form::options).run(); }

void find_geo_destinations(Args args, std::vector<std::size_t>& positions) {
  for (std::size_t at = 5; at + 1 < args.size(); ++at) {
    if (equal_ignoring_case(args[at], "store") || equal_ignoring_case(args[at], "storedist")) {
      positions.push_back(++at);
    }
  }
}

constexpr auto kGeoCommands = std::to_array<Command>({
    {.name = "geoadd",
     .arity = -5,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key condition?{nx=NX xx=XX} change=CH? data*(longitude:double latitude:double "
               "member)",
     .summary = "Adds places to a sorted set, or moves them.",
     .run = geoadd},
    {.name = "geodist",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key member1 member2 unit?{m=M km=KM ft=FT mi=MI}",
     .summary = "Returns the distance between two places.",
     .run = geodist},
    {.name = "geohash",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key member?*",
     .summary = "Returns the geohashes of places.",
     .run = geohash},
    {.name = "geopos",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key member?*",
     .summary = "Returns the longitudes and latitudes of places.",
     .run = geopos},
    {.name = "geosearch",
     .arity = -7,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "6.2.0",
     .syntax = "key:key from{member:string=FROMMEMBER fromlonlat=FROMLONLAT(longitude:double "
               "latitude:double)} by{circle(radius:double=BYRADIUS unit{m=M km=KM ft=FT mi=MI}) "
               "box(width:double=BYBOX height:double unit{m=M km=KM ft=FT mi=MI})} order?{asc=ASC "
               "desc=DESC} count-block?(count:integer=COUNT any=ANY?) withcoord=WITHCOORD? "
               "withdist=WITHDIST? withhash=WITHHASH?",
     .summary = "Returns the places in a circle or a box.",
     .run = geosearch},
    {.name = "geosearchstore",
     .arity = -8,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kTwoKeys,
     .access = "OW update; RO access",
     .group = Group::geo,
     .since = "6.2.0",
     .syntax = "destination:key source:key from{member:string=FROMMEMBER "
               "fromlonlat=FROMLONLAT(longitude:double "
               "latitude:double)} by{circle(radius:double=BYRADIUS unit{m=M km=KM ft=FT mi=MI}) "
               "box(width:double=BYBOX height:double unit{m=M km=KM ft=FT mi=MI})} order?{asc=ASC "
               "desc=DESC} count-block?(count:integer=COUNT any=ANY?) storedist=STOREDIST?",
     .summary = "Stores the places in a circle or a box as a sorted set.",
     .run = geosearch},
    {.name = "georadius",
     .arity = -6,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {.first = 1, .last = 1, .step = 1, .find = find_geo_destinations},
     .access = "RO access; OW update; OW update",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key longitude:double latitude:double radius:double unit{m=M km=KM ft=FT mi=MI} "
               "withcoord=WITHCOORD? withdist=WITHDIST? withhash=WITHHASH? "
               "count-block?(count:integer=COUNT any=ANY?) order?{asc=ASC desc=DESC} "
               "store?{storekey:key=STORE storedistkey:key=STOREDIST}",
     .summary = "Returns or stores the places around a point.",
     .run = georadius},
    {.name = "georadius_ro",
     .arity = -6,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "3.2.10",
     .syntax = "key:key longitude:double latitude:double radius:double unit{m=M km=KM ft=FT mi=MI} "
               "withcoord=WITHCOORD? withdist=WITHDIST? withhash=WITHHASH? "
               "count-block?(count:integer=COUNT any=ANY?) order?{asc=ASC desc=DESC}",
     .summary = "Returns the places around a point.",
     .run = georadius},
    {.name = "georadiusbymember",
     .arity = -5,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {.first = 1, .last = 1, .step = 1, .find = find_geo_destinations},
     .access = "RO access; OW update; OW update",
     .group = Group::geo,
     .since = "3.2.0",
     .syntax = "key:key member radius:double unit{m=M km=KM ft=FT mi=MI} withcoord=WITHCOORD? "
               "withdist=WITHDIST? withhash=WITHHASH? count-block?(count:integer=COUNT any=ANY?) "
               "order?{asc=ASC desc=DESC} store?{storekey:key=STORE storedistkey:key=STOREDIST}",
     .summary = "Returns or stores the places around a member.",
     .run = georadiusbymember},
    {.name = "georadiusbymember_ro",
     .arity = -5,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::geo,
     .since = "3.2.10",
     .syntax = "key:key member radius:double unit{m=M km=KM ft=FT mi=MI} withcoord=WITHCOORD? "
               "withdist=WITHDIST? withhash=WITHHASH? count-block?(count:integer=COUNT any=ANY?) "
               "order?{asc=ASC desc=DESC}",
     .summary = "Returns the places around a member.",
     .run = georadiusbymember},
});

}  // namespace

std::span<const Command> geo_commands() { return kGeoCommands; }

}  // namespace proa::kv
