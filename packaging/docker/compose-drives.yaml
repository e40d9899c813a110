# One server on four drives: see docs/DRIVES.md. S3 is at 127.0.0.1:9000, and the console at 9001.
#
#   docker compose --file compose-drives.yaml up --detach --wait
#   docker compose --file compose-drives.yaml logs          # shows the keys after the first start
#
# These volumes share one disk. For real drives, mount their directories, as "/mnt/d1:/data1", and give them to the
# user 10001.
name: drumlin-drives

services:
  drumlin:
    image: drumlin:0.2.0
    command: [server, "/data{1...4}", --listen, 0.0.0.0]
    ports: ["127.0.0.1:9000:9000", "127.0.0.1:9001:9001"]
    volumes: ["data-1:/data1", "data-2:/data2", "data-3:/data3", "data-4:/data4"]
    healthcheck:
      test: [CMD, /usr/bin/drumlin, admin, ready, --data, "/data{1...4}"]
      interval: 10s
      timeout: 5s
      retries: 3
      start_period: 30s
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 65536

volumes:
  data-1:
  data-2:
  data-3:
  data-4:
