drumlin_room(NAME coding DEPS base LIBS ${DRUMLIN_ISAL})
