# What both clusters of Web Engagement share.
proxy_http_version 1.1;
proxy_set_header Upgrade $http_upgrade;
proxy_set_header Connection $gwe_connection;
proxy_set_header Host $http_host;
proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
proxy_set_header X-Forwarded-Proto $scheme;

# A backend that does not answer, or answers like this, is left for fail_timeout.
proxy_connect_timeout 5s;
proxy_next_upstream error timeout http_502 http_503 http_504;

# Room for pages and style sheets in one message.
proxy_buffers 8 2m;
proxy_buffer_size 10m;
proxy_busy_buffers_size 10m;
client_max_body_size 10m;
