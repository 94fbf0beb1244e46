import { readFileSync } from 'node:fs';
import {
  authorizedKeys,
  block,
  directory,
  file,
  firewallEnabled,
  firewallRule,
  line,
  loginCheck,
  main,
  play,
  playbook,
  service,
  tasks,
  unit,
  withRollback,
} from 'konverge';
import { sshd } from '../../../docs/examples/web-and-database/roles/sshd/index.ts';
import { readScenario } from './scenario.ts';

const { change, isHarmful, newPort, pamType, ssh } = readScenario();

function sshdConfig(daemon: string, content: string) {
  const config = file('/etc/ssh/sshd_config.d/10-login.conf', { content: `${content}\n` });
  return [config, service(daemon, { restartOn: [config] })];
}

const pam = (content: string) => block('/etc/pam.d/sshd', { name: 'login', content });

function socket() {
  const content = `[Socket]\nListenStream=\nListenStream=${isHarmful ? 2299 : 22}\n`;
  const listener = unit('ssh.socket', { dropIn: 'login', content });
  return [listener, service('ssh.socket', { restartOn: [listener] })];
}

/** Drops the packets of existing connections too. */
function filter() {
  const rule = `INPUT -p tcp --dport ${isHarmful ? 22 : 9} -j DROP`;
  const content = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=iptables -I ${rule}\nExecStop=iptables -D ${rule}\n`;
  return [unit('filter.service', { content }), service('filter', { running: true })];
}

function ufwRules() {
  const rule = `-A ufw-before-input -p tcp --dport ${isHarmful ? 22 : 9} -m conntrack --ctstate NEW -j DROP`;
  const edit = line('/etc/ufw/before.rules', { line: rule, after: /^# End required lines/ });
  return [edit, service('ufw', { restartOn: [edit] })];
}

const loginKey = readFileSync(`${ssh.identity}.pub`, 'utf8').trim();
const otherKey = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB';

function keyFile() {
  const content = `${otherKey}\n${isHarmful ? '' : `${loginKey}\n`}`;
  return [directory('/root/.ssh', { mode: 0o500 }), file('/root/.ssh/authorized_keys', { content, mode: 0o600 })];
}

function keyOptions() {
  const options = isHarmful ? 'from="192.0.2.1"' : 'no-X11-forwarding';
  return authorizedKeys(ssh.user, [`${options} ${loginKey}`], { exclusive: true });
}

function listResources(daemon: string) {
  switch (change) {
    case 'port':
      return withRollback(sshdConfig(daemon, `Port ${isHarmful ? 2299 : 22}`), loginCheck());
    case 'socket':
      return withRollback(socket(), loginCheck());
    case 'AllowUsers':
      return withRollback(sshdConfig(daemon, `AllowUsers ${isHarmful ? 'nobody' : 'root ops'}`), loginCheck());
    case 'sudoers': {
      const content = `ops ALL=(ALL) ${isHarmful ? 'PASSWD' : 'NOPASSWD'}: ALL\n`;
      // Root needs no sudo, so its run names the login that does.
      return withRollback(file('/etc/sudoers.d/zz-login', { content, mode: 0o440 }), loginCheck({ user: 'ops' }));
    }
    case 'PAM':
      return withRollback(pam(`account required ${isHarmful ? 'pam_deny.so' : 'pam_permit.so'}`), loginCheck());
    case 'firewall':
      return isHarmful
        ? withRollback(firewallRule('8000-8010/tcp'), firewallEnabled())
        : [firewallRule('22/tcp'), firewallEnabled()];
    case 'cut':
      return withRollback(filter(), loginCheck());
    case 'user':
      return withRollback(sshdConfig(daemon, 'AllowUsers ops'), loginCheck({ user: 'ops' }));
    case 'ufw rules':
      return withRollback(ufwRules(), loginCheck());
    case 'late reload': {
      const [config, reload] = sshdConfig(daemon, 'DenyUsers root');
      return [withRollback(config, loginCheck()), reload];
    }
    case 'forwarding':
      return withRollback(sshdConfig(daemon, `AllowTcpForwarding ${isHarmful ? 'no' : 'local'}`), loginCheck());
    case 'move, then firewall':
      return [
        withRollback(sshdConfig(daemon, 'Port 2222'), loginCheck({ port: 2222 })),
        firewallRule('2222/tcp'),
        firewallEnabled(),
      ];
    case 'six checks':
      return [1, 2, 3, 4, 5, 6].map((n) => withRollback(file(`/etc/login-${n}`, { content: '' }), loginCheck()));
    case 'key file':
      return withRollback(keyFile(), loginCheck());
    case 'key options':
      return withRollback(keyOptions(), loginCheck());
    default:
      return withRollback(pam(`${pamType} optional pam_exec.so quiet /bin/sleep 35`), loginCheck());
  }
}

const step =
  change === 'role'
    ? sshd(newPort === undefined ? {} : { port: newPort })
    : tasks('login', async ({ ensure, facts }) => {
        await ensure(listResources(facts.os.family === 'debian' ? 'ssh.service' : 'sshd.service'));
      });

const site = playbook('site', ({ all }) => [play('Change the login', all, [step])]);

await main(import.meta, site);
