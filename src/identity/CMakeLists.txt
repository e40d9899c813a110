drumlin_room(NAME identity DEPS base runtime observe http auth store oidc)
