// Tests the webroot. A request does not, because a CA skips the challenge for a domain that it has validated lately.

import { fault, type Resource, refuseFault, sh } from '../../lib/index.ts';
import type { DesiredAcme } from './acme-options.ts';
import { printOwnAddresses } from './own-addresses.ts';

/**
 * Prints `DOMAIN STATUS` if an own address denies a temporary file, and neither another nor the domain's address serves
 * it. No answer, a server error and a redirect to an undeclared name prove nothing. certbot's package brings Python.
 */
const fetchToken = `
import contextlib, http.client, os, secrets, socket, ssl, sys, time, urllib.parse
webroot, domains, addresses = sys.argv[1], sys.argv[2].split(), sys.argv[3].split()
path = "/.well-known/acme-challenge/" + secrets.token_hex(16)
token = secrets.token_hex(16).encode()
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE

def get(url, address):
    is_tls = url.scheme == "https"
    with contextlib.closing(http.client.HTTPConnection(url.hostname)) as client:
        client.sock = socket.create_connection((address or url.hostname, url.port or (443 if is_tls else 80)), 3)
        if is_tls:
            client.sock = tls.wrap_socket(client.sock, server_hostname=url.hostname)
        target = urllib.parse.urlunsplit(("", "", url.path or "/", url.query, ""))
        client.request("GET", target, headers={"Host": url.netloc, "User-Agent": "konverge", "Accept": "*/*"})
        response = client.getresponse()
        return response.status, response.getheader("Location"), response.read(200).strip()

def ask(domain, address):
    url = "http://" + domain + path
    with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
        for _ in range(10):
            parts = urllib.parse.urlsplit(url)
            if parts.hostname not in domains:
                break
            status, location, body = get(parts, address)
            if status // 100 != 3 or not location:
                return "served" if body == token else status
            url = urllib.parse.urljoin(url, location)

def find_denial(domain):
    denial = None
    for address in addresses:
        answer = ask(domain, address)
        if answer == "served":
            return None
        if answer in (200, 401, 403, 404, 410):
            denial = denial or answer
    return denial if denial and ask(domain, None) != "served" else None

def remove_if_empty(directory):
    with contextlib.suppress(OSError):
        os.rmdir(directory)

def create(directory, cleanup):
    if not os.path.isdir(directory):
        create(os.path.dirname(directory), cleanup)
        os.mkdir(directory)
        cleanup.callback(remove_if_empty, directory)

os.umask(0o022)
with contextlib.ExitStack() as cleanup:
    create(os.path.dirname(webroot + path), cleanup)
    with open(webroot + path, "xb") as file:
        cleanup.callback(os.remove, webroot + path)
        file.write(token)
    denied = [domain for domain in domains if find_denial(domain)]
    if denied:
        time.sleep(2)  # Old workers still answer right after a reload.
    for domain in denied:
        status = find_denial(domain)
        if status:
            print(domain, status)
`;

/** It writes a file, so each run does it and `--check` does not. It leaves nothing behind, and counts as no change. */
export function webrootCheck({ name, domains, webroot }: DesiredAcme): Resource<undefined> {
  const script = sh`python3 -I -c ${fetchToken} ${webroot} ${domains.join(' ')} "$(${printOwnAddresses})"`;
  const self: Resource<undefined> = {
    kind: 'acmeWebroot',
    id: name,
    effect: 'temporary',
    probe: { script: sh`:`, parse: () => undefined, notifies: () => false },
    diff: (_, prior) => (prior.changed(self) ? [] : [{ path: `check that port 80 serves ${webroot}` }]),
    async apply(host) {
      const { stdout } = await host.run(script, { what: `fetch a temporary file from ${webroot}` });
      const answers = [...stdout.toString().matchAll(/^(\S+) (\d+)$/gm)].map(
        ([, domain, status]) => `${status === '200' ? 'other content' : status} for ${domain}`,
      );
      if (answers.length === 0) return;

      const refusal = refuseFault(
        fault('webroot-not-served', {
          message: `this host's port 80 does not serve a file in ${webroot}/.well-known/acme-challenge, so the certificate cannot be renewed: it answers with ${answers.join(', ')}`,
          fix: 'set `webroot` to the directory from which the web server serves that path, or correct its configuration',
        }),
      );
      if (refusal !== undefined) throw refusal.with({ touched: false });
    },
  };
  return self;
}
