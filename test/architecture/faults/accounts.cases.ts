import { authorizedKeys, membershipAbsent, type Script, sh, user, userAbsent } from '../../../lib/index.ts';
import { accountFolders, machine } from '../../lib/resources/machine.ts';
import { withSystemd } from '../../lib/resources/systemd.ts';
import { publicKey } from '../../support/public-key.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCases } from './case.ts';
import { runOn } from './run-on.ts';

const key = publicKey('a');

/** Returns a host with the user ada, and an sshd_config with this line. */
async function withAda(setting = '', prepare: Script = sh``) {
  const host = await sandboxHost({ folders: [...accountFolders, '/run'] });
  await host.shell(sh`mkdir -p /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /srv/host; useradd -l -m -u 4188 -p '*' ada
printf '%s\n' 'HostKey /srv/host' ${setting} >/etc/ssh/sshd_config
${prepare}`);
  return host;
}

export const cases: FaultCases = {
  async 'undeclared-key'() {
    const { hosts } = await withAda();
    for (const keys of [[key], []])
      await hosts.run(
        ensuring(() => [authorizedKeys('ada', keys)]),
        'web1',
        { playbook: 'site' },
      );
  },
  async 'key-still-authorized'() {
    const { run } = await withAda('AuthorizedKeysFile .ssh/authorized_keys /srv/keys', sh`echo ${key} >/srv/keys`);
    await run(ensuring(() => [authorizedKeys('ada', [], { exclusive: true })]));
  },
  async 'sshd-ignores-keys'() {
    const { run } = await withAda('PubkeyAuthentication no');
    await run(ensuring(() => [authorizedKeys('ada', [key])]));
  },
  async 'user-not-removed'() {
    const unit = '[Service]\nType=exec\nUser=ada\nExecStart=/bin/sleep 1000\n';
    const host = await machine('dash', await withSystemd({ '/etc/systemd/system/work.service': unit }));
    await host.sh(sh`useradd -l -M -u 4188 ada; systemctl start work`);
    await runOn(host)(() => [userAbsent('ada')]);
  },
  async 'user-shell-missing'() {
    const { run } = await withAda();
    await run(ensuring(() => [user('ada', { shell: '/bin/none' })]));
  },
  async 'primary-group-stays'() {
    const { run } = await withAda();
    await run(ensuring(() => [membershipAbsent('ada', 'ada')]));
  },
};
