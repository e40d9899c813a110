drumlin_room(
  NAME runtime
  SOURCES fan_out.cpp network.cpp reactors.cpp scheduler.cpp sync.cpp timer.cpp
  DEPS base
  LIBS Boost::context)
