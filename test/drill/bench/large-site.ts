/** The large site of `bench cost`, as shell scripts for a host. */

export const SITE_COUNT = 500;
export const ROOT = "/var/www/large";

/** nginx with one file, one certificate and one key for each site. */
export const MAKE_SITES = `mkdir -p /etc/nginx/tls /etc/nginx/many ${ROOT}; cd /etc/nginx
for n in $(seq ${SITE_COUNT}); do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \\
    -subj /CN=s$n.example -out tls/s$n.crt -keyout tls/s$n.key 2>/dev/null
  echo "server { listen 443 ssl; server_name s$n.example; root ${ROOT};
    ssl_certificate tls/s$n.crt; ssl_certificate_key tls/s$n.key; }" >many/s$n.conf
done
echo shop >${ROOT}/index.html
sed -i 's|^http {|& server_names_hash_max_size 8192; include many/*.conf;|' nginx.conf`;

/** 20,000 different files of 100 kB. They are sparse, so that a lab has room for them. */
export const FILL_ROOT = `cd ${ROOT}
for folder in $(seq 200); do
  mkdir $folder
  for n in $(seq 100); do echo $folder $n >$folder/$n.jpg; done
  truncate -s 100000 $folder/*
done`;

/** Changes the middle of a file, and keeps its size and its time. */
export const CHANGE_FILE = `cd ${ROOT}/200; cp -p 100.jpg /tmp/old
echo changed | dd of=100.jpg bs=1 seek=50000 conv=notrunc status=none; touch -r /tmp/old 100.jpg`;

const writeFiles = (name: string, hundreds: number, text: string) => `text=${text}
for folder in $(seq -f /var/www/${name}/%g ${hundreds}); do
  mkdir -p $folder
  for n in $(seq 100); do echo $text $folder $n >$folder/$n.html; done
done`;

/** 9,900 pages with new texts, which is nearly all that a deployment can take. */
export const WRITE_PAGES = writeFiles("pages", 99, "$(date +%s%N)");
export const DIGEST_PAGES = "cat /var/www/pages/*/* | sha256sum";
/** 10,100 files of a second root, which are only compared. */
export const WRITE_ARCHIVE = writeFiles("archive", 101, "old");
export const SERVE_BOTH_ROOTS = `for name in pages archive; do
  sed -i "s|^http {|& server { listen 80; server_name $name.example; root /var/www/$name; }|" \\
    /etc/nginx/nginx.conf
done`;
