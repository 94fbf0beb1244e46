import { type Cases, each, folder, loop } from '../case.ts';

const request = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
const server = 'https://localhost:14000/dir';
const pebble = {
  listenAddress: '127.0.0.1:14000',
  certificate: `${folder}/pebble.crt`,
  privateKey: `${folder}/pebble.key`,
  httpPort: 80,
  tlsPort: 443,
};

/** Starts pebble as the CA, on the host itself. */
const startPebble = `${loop('echo 127.0.0.1 $name.test >>/etc/hosts')}
${request} -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout pebble.key -out pebble.crt
cat pebble.crt >>/etc/ssl/certs/ca-certificates.crt
echo '${JSON.stringify({ pebble })}' >pebble.json
systemd-run --unit bench-pebble -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config ${folder}/pebble.json
curl -fsS --retry 10 --retry-connrefused ${server}`;
const acme = { email: 'ops@bench.test', webroot: '/var/www/html', reload: 'nginx', server };

export const certificateCases: Cases = {
  certificate: {
    size: 20,
    run: each((k, { name, path }) => k.certificate(`${path}.crt`, { key: `${path}.key`, names: [`${name}.test`] })),
    bare: loop(`${request} -subj /CN=$name.test -keyout $name.key -out $name.crt`),
  },
  acmeCertificate: {
    size: 10,
    needs: ['certbot', 'nginx'],
    setup: startPebble,
    run: each((k, { name }) => k.acmeCertificate(name, { ...acme, domains: [`${name}.test`] })),
    bare: loop(
      `certbot certonly -n --agree-tos -m ${acme.email} --server ${server} --webroot -w ${acme.webroot} -d $name.test`,
    ),
  },
  acmeCertificateAbsent: {
    size: 10,
    setup: loop('mkdir -p /etc/ssl/acme/$name/placeholder'),
    run: each((k, { name }) => k.acmeCertificateAbsent(name)),
  },
};
