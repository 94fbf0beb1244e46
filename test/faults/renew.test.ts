import { describe, expect, it } from 'vitest';
import { asked, beginAsking } from '../e2e/bystanders.ts';
import { changed, on, playbook, site } from '../e2e/site.ts';
import { groups, type HostName, hosts } from '../lab/layout.ts';

const renew = (...words: readonly string[]) => playbook('playbooks/renew.ts', ...words);

const named = (folder: string, names: readonly string[]): readonly string[] => names.map((name) => `${folder}${name}`);
const signers = {
  ca: ['apiserver', 'apiserver-kubelet-client'],
  'front-proxy-ca': ['front-proxy-client'],
  'etcd/ca': [...named('etcd/', ['server', 'peer', 'healthcheck-client']), 'apiserver-etcd-client'],
};

/** The certificate on stdin, or in `from`, for the same key and names, signed by a CA of this folder for so many days. */
const signedAgain = (from: string, key: string, ca: string, days: number): string =>
  `openssl x509 -x509toreq -copy_extensions copyall -in ${from} -signkey ${key} 2>/dev/null | openssl x509 -req -copy_extensions copyall -CA ${ca}.crt -CAkey ${ca}.key -days ${days} -set_serial $$ 2>/dev/null`;

/** The certificates of a control plane get so many days to live; -1: they ended yesterday. */
function age(host: HostName, days: number): void {
  for (const [ca, names] of Object.entries(signers)) {
    for (const name of names) {
      const again = signedAgain(`${name}.crt`, `${name}.key`, ca, days);
      on(host, `cd /etc/kubernetes/pki && ${again} >/run/aged && cat /run/aged >${name}.crt`);
    }
  }
}

const clientFile = '/var/lib/kubelet/pki/kubelet-client-current.pem';

/** The same of what kubeconfigs hold, and of the kubelet. */
function endClients(host: HostName): void {
  const again = signedAgain('/run/client', '/run/client', '/etc/kubernetes/pki/ca', -1);
  const part = (file: string, name: string): string => `sed -n 's/^ *client-${name}-data: *//p' ${file} | base64 -d`;
  on(
    host,
    `umask 077; cd /etc/kubernetes; for f in admin.conf super-admin.conf controller-manager.conf scheduler.conf; do
  [ -e $f ] || continue
  { ${part('$f', 'certificate')}; ${part('$f', 'key')}; } >/run/client
  sed -i "s|client-certificate-data: .*|client-certificate-data: $(${again} | base64 -w0)|" $f
done
cp ${clientFile} /run/client; { ${again}; sed -n '/BEGIN.*KEY/,/END.*KEY/p' /run/client; } >/run/ended; cat /run/ended >$(readlink -f ${clientFile}); rm /run/client /run/ended`,
  );
}

/** As when the machine was off for a year: nothing of the control plane runs, and a kubelet that starts has to begin with what lies there. */
const powerCycled = `systemctl stop kubelet; pkill -9 -f '^(etcd|kube-apiserver|kube-controller-manager|kube-scheduler) --'; systemctl start kubelet`;

/** Serial number and days left of what the API server and etcd show. */
const shown = (host: HostName): readonly string[] =>
  [6443, 2379].map((port) =>
    on(
      host,
      `openssl s_client -connect ${hosts[host].address}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial -enddate`,
    ),
  );

describe('certificates that end in ten days', () => {
  it('are planned to be renewed, without a write', () => {
    for (const name of groups.controlPlane) age(name, 10);
    const sums = () =>
      groups.controlPlane.map((name) => on(name, 'cd /etc/kubernetes && sha256sum pki/*.crt pki/etcd/*.crt *.conf'));
    const before = sums();
    const plan = renew('--check');
    expect(plan.failures).toEqual([]);
    expect(changed(plan)).toContain('mn03 kube-certificates certificates of kubeadm');
    expect(sums()).toEqual(before);
  });

  it('are renewed and shown, one control plane after the other, and no request fails', () => {
    const before = groups.controlPlane.flatMap(shown);
    beginAsking();
    const run = renew();
    const answers = asked();
    process.stdout.write(`renewed in ${run.seconds.toFixed(0)} s; ${JSON.stringify(answers)}\n`);
    expect(run.failures).toEqual([]);
    const after = groups.controlPlane.flatMap(shown);
    expect(after.filter((each) => before.includes(each))).toEqual([]);
    expect(answers.failed).toEqual([]);
    // The user's copy of admin.conf has followed.
    expect(on('mn01', 'kubectl get nodes -o name').split('\n')).toHaveLength(5);
  });

  it('leave nothing to do', () => {
    expect(changed(renew())).toEqual([]);
  });

  it('of a run that was killed before anything had restarted are taken up by the next', () => {
    const before = shown('mn02');
    on('mn02', 'kubeadm certs renew all');
    const run = renew();
    expect(run.failures).toEqual([]);
    expect(new Set(run.resources.filter(({ status }) => status === 'changed').map(({ kind }) => kind))).toEqual(
      new Set(['certificates-in-use', 'command']),
    );
    expect(shown('mn02').filter((each) => before.includes(each))).toEqual([]);
  });
});

describe('everything has expired: the cluster was off for too long', () => {
  it('one run brings back control planes, kubelets and a worker', () => {
    // Only a control plane has the CA's key.
    const both = on('wn01', `cat ${clientFile}`);
    const again = signedAgain('/run/client.pem', '/run/client.pem', 'ca', -1);
    const expired = on(
      'mn01',
      `cd /etc/kubernetes/pki && umask 077 && printf '%s\\n' '${both}' >/run/client.pem && ${again}; rm -f /run/client.pem`,
    );
    const key = both.slice(both.search(/-----BEGIN [A-Z ]*PRIVATE KEY/));
    on(
      'wn01',
      `systemctl stop kubelet; printf '%s\\n' '${expired}' '${key}' >$(readlink -f ${clientFile}); systemctl start kubelet`,
    );
    for (const name of groups.controlPlane) {
      age(name, -1);
      endClients(name);
    }
    for (const name of groups.controlPlane) on(name, powerCycled);
    expect(on('mn01', 'kubectl get nodes 2>/dev/null || echo nobody answers')).toBe('nobody answers');

    const run = renew();
    process.stdout.write(`brought back in ${run.seconds.toFixed(0)} s\n`);
    expect(run.failures).toEqual([]);
    for (const name of ['mn01', 'wn01']) {
      expect(changed(run)).toContain(`${name} kubelet-certificate kubelet-certificate ${name}`);
    }
    expect(on('wn01', 'kubectl --kubeconfig /etc/kubernetes/kubelet.conf get node wn01 -o name')).toBe('node/wn01');
    expect(changed(renew())).toEqual([]);
    expect(site()).toMatchObject({ code: 0, failures: [] });
  });
});
