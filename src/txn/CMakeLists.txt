drumlin_room(NAME txn DEPS base RULES resolver.cpp)
