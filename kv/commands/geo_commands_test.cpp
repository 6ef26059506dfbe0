#include <cmath>
#include <numbers>

#include "kv/commands/geo_math.hpp"
#include "kv/commands/sorted_set_steps_test.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

TEST(GeoCommands, StorePlacesAsScores) {
  TestStore store;
  expect_recorded(
      store,
      {
          {"GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania", "2", "zadd:g"},
          {"GEOADD g XX CH 13.361389 38.115556 Palermo 1 1 x", "0"},
          {"GEOADD g 180 85.05112878 corner", "1", "zadd:g"},
          {"GEOADD g 1 1 x 181 1 y", "-ERR invalid longitude,latitude pair 181.000000,1.000000"},
          {"GEOADD g NX XX 1 1 x", "-ERR syntax error"},
          {"ZMSCORE g Palermo corner x", "['3479099956230698' '13510798882111488' nil]"},
          {"GEOPOS g Palermo corner x",
           "[['13.361389338970184' '38.1155563954963'] ['180' '85.05112878'] nil]"},
          {"GEOHASH g Palermo corner x", "['sqc8b49rny0' 'bp05b5048p0' nil]"},
          {"GEODIST g Palermo Catania", "'166274.1516'"},
          {"GEODIST g Palermo corner MI", "'3919.2232'"},
          {"GEODIST g Palermo x", "nil"},
          {"GEODIST g Palermo Catania yd",
           "-ERR unsupported unit provided. please use M, KM, FT, MI"},
          {"ZADD g -5 negative inf infinite", "2", "zadd:g"},
          {"GEOPOS g negative infinite",
           "[['180' '85.05112878'] ['-179.99999731779099' '-85.05112751263943']]"},
      });
}

TEST(GeoCommands, SearchCirclesAndBoxes) {
  TestStore store;
  expect_recorded(
      store,
      {
          {"GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania", "2", "zadd:g"},
          {"GEOADD g 17.24151 38.788135 edge 179.99 0 east -179.99 0 west", "3", "zadd:g"},
          {"GEORADIUS g 15 37 200 km", "['Palermo' 'Catania']"},
          {"GEORADIUS_RO g 15 37 200 km COUNT 1 WITHDIST WITHHASH WITHCOORD",
           "[['Catania' '56.4413' 3479447370796909 ['15.087267458438873' '37.50266842333162']]]"},
          {"GEOSEARCH g FROMLONLAT 15 37 BYBOX 400 400 km DESC", "['edge' 'Palermo' 'Catania']"},
          {"GEOSEARCH g FROMLONLAT 15 37 BYBOX 400 400 km COUNT 1 ANY", "['Palermo']"},
          {"GEORADIUSBYMEMBER_RO g east 3 km", "['east' 'west']"},
          {"GEOSEARCH g FROMMEMBER west BYRADIUS inf m ASC",
           "['west' 'east' 'edge' 'Palermo' 'Catania']"},
          {"GEOSEARCHSTORE d g FROMMEMBER edge BYRADIUS 900 mi STOREDIST", "3", "geosearchstore:d"},
          {"ZRANGE d 0 -1 WITHSCORES",
           "['edge' '0' 'Catania' '146.97278379021557' 'Palermo' '215.07407036227514']"},
          {"GEORADIUSBYMEMBER g Palermo 0 m STORE d", "1", "georadiusstore:d"},
          {"GEORADIUS none 1 1 1 m STOREDIST d", "0", "del:d"},
          {"GEORADIUSBYMEMBER g x 1 m", "-ERR could not decode requested zset member"},
          {"GEORADIUS_RO g 1 1 1 m STORE d", "-ERR syntax error"},
          {"GEORADIUS g 1 1 1 m STORE d WITHDIST",
           "-ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD "
           "options"},
          {"GEORADIUS g 1 1 -1 m", "-ERR radius cannot be negative"},
          {"GEORADIUS g 1 1 1 m ANY", "-ERR the ANY argument requires COUNT argument"},
          {"GEOSEARCH g BYRADIUS 1 m COUNT 1",
           "-ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH"},
          {"GEOSEARCH g FROMMEMBER east FROMLONLAT 1 1", "-ERR syntax error"},
      });
}

// Stored distances depend on these bits.
TEST(GeoMath, GivesTheSameBitsEverywhere) {
  EXPECT_EQ(geo::sine(0.001), 0x1.0624da5218a62p-10);
  EXPECT_EQ(geo::sine(-1.0), -0x1.aed548f090ceep-1);
  EXPECT_EQ(geo::sine(std::numbers::pi), 0x1.1a62633145c07p-53);
  EXPECT_EQ(geo::cosine(0.5), 0x1.c1528065b7d50p-1);
  EXPECT_EQ(geo::cosine(2.0), -0x1.aa22657537205p-2);
  EXPECT_EQ(geo::arc_sine(0.3), 0x1.380159e14f6ffp-2);
  EXPECT_EQ(geo::arc_sine(0.9), 0x1.1ea93705fa172p+0);
  EXPECT_EQ(geo::arc_sine(1.0), 0x1.921fb54442d18p+0);
}

TEST(GeoMath, DiffersFromLibmAtMostInTheLastBit) {
  Random random{1};
  const auto expect_near = [](double own, double libm) {
    EXPECT_EQ(std::nextafter(own, libm), libm);
  };
  for (int i = 0; i < 2000; ++i) {
    const double fraction = static_cast<double>(random.next() >> 11) * 0x1p-53;
    const double angle = 8 * fraction - 4;
    expect_near(geo::sine(angle), std::sin(angle));
    expect_near(geo::cosine(angle), std::cos(angle));
    expect_near(geo::arc_sine(fraction), std::asin(fraction));
  }
}

}  // namespace
}  // namespace proa::kv
