drumlin_room(
  NAME http
  SOURCES client.cpp conditions.cpp date.cpp dispatcher.cpp exchange.cpp message.cpp
          occupancy.cpp parser.cpp reader.cpp server.cpp websocket.cpp
  DEPS base runtime observe
  LIBS Boost::headers)
