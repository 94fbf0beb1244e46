import {
  block,
  file,
  firewallEnabled,
  firewallRule,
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

const { change, isHarmful, newPort, pamType } = readScenario();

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

await main(
  import.meta,
  playbook('site', ({ all }) => [play('Change the login', all, [step])]),
);
