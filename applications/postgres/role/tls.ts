// A server keeps its previous TLS settings if a reload finds a fault in the new ones, and then cannot start again.

import { type Script, scaledTimeout, sh } from '../../../lib/index.ts';
import type { Cluster } from './cluster.ts';

/** Selects the data directory and the TLS settings that the next start would have, unless it needs a passphrase. */
export const selectTlsSettings = String.raw`WITH next AS (
  SELECT name, CASE WHEN name ~ '_(file|dir)$' AND value ~ '^[^/]' THEN current_setting('data_directory') || '/' ELSE '' END || value AS value
  FROM pg_settings s, LATERAL (SELECT coalesce(CASE source WHEN 'command line' THEN s.setting END,
    (SELECT f.setting FROM pg_file_settings f WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1), boot_val)) v (value)
  WHERE name ~ '^ssl(_|$)' AND context = 'sighup')
SELECT line FROM (
  SELECT format('tls-setting %s = ''%s''', name, replace(replace(value, E'\\', E'\\\\'), '''', '''''')) FROM next
  UNION ALL SELECT 'tls-certificate ' || value FROM next WHERE name = 'ssl_cert_file'
  UNION ALL SELECT 'tls-data ' || current_setting('data_directory')) lines (line)
WHERE NOT EXISTS (SELECT FROM next
  WHERE (name = 'ssl' AND value ~* '^(of|f|n|0)') OR (name = 'ssl_passphrase_command' AND value <> ''));`;

/** Prints the lines of `$rows` that have this first word, without it. */
export const printRows = (word: string): Script => sh`printf '%s\n' "$rows" | sed -n ${`s/^${word} //p`}`;

/** The program has no option that tests these settings. So it starts with them in an empty directory, and ends for want of a socket. */
const tryStart = sh`d=$(mktemp -d -p /tmp) || exit
trap 'rm -rf "$d"' EXIT
mkdir "$d/global" "$d/pg_dynshmem" && cp "$2/PG_VERSION" "$d" && cp "$2/global/pg_control" "$d/global" &&
  cat >"$d/postgresql.conf" &&
  timeout "$3" "$1" -D "$d" -c listen_addresses= -c unix_socket_directories= -c shared_buffers=1MB -c lc_messages=C`;

/** Prints why the server would reject the settings of `selectTlsSettings`, which are in `$rows`. */
export const printTlsError = ({ program }: Cluster): Script => sh`data=$(${printRows('tls-data')})
[ -z "$data" ] || ${printRows('tls-setting')} |
  { runuser -u postgres -- sh -c ${tryStart.text} sh ${program} "$data" ${scaledTimeout(20)} 2>&1 || :; } |
  awk 'sub(/.*FATAL: */, "") && /SSL|ssl_|certificate|private key|cipher|DH/'`;

const printFingerprint = sh`openssl x509 -noout -fingerprint -sha256 2>/dev/null`;

/** Exits 0 if the server at `$socket`, one of its own addresses, answers without the certificate that `$rows` name. */
export const servesOtherCertificate: Script = sh`(
  path=$(${printRows('tls-certificate')})
  [ -n "$socket" ] && [ -f "$path" ] && expected=$(${printFingerprint} <"$path") || exit
  answer=$(timeout ${scaledTimeout(5)} openssl s_client -starttls postgres -connect "$socket" </dev/null 2>/dev/null)
  [ $? != 124 ] && printf '%s\n' "$answer" | grep -q '^CONNECTED' &&
    [ "$(printf '%s\n' "$answer" | ${printFingerprint})" != "$expected" ]
)`;
