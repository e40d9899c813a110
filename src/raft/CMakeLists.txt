drumlin_room(NAME raft DEPS base RULES all)
