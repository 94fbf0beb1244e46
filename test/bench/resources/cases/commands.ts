import type { Cases, CommandCase } from '../case.ts';

const noInput = 'it reads no project';
const file = 'group_vars/all.yaml';

const withRoles = (command: string): CommandCase => ({ size: 100, grows: 'roles', command });
const withSecrets = (command: string): CommandCase => ({ size: 1000, grows: 'secrets', command });
/** sshd refuses some of more than ten logins at once. */
const withHosts = (command: string): CommandCase => ({ size: 10, grows: 'hosts', command });

/** `$$` gives each of the two runs a name of its own. */
export const commandCases: Cases = {
  'konverge --version': { size: noInput, command: 'konverge --version' },
  'konverge --help: target': { size: noInput, command: 'konverge --help' },
  'konverge init': { size: noInput, command: 'konverge init ../new$$ --plain' },
  'konverge site --help': withRoles('konverge site --help'),
  'konverge site --list-tasks': withRoles('konverge site --list-tasks'),
  'konverge site --validate': withRoles('konverge site --validate'),
  'konverge site --validate: target': withSecrets('konverge site --validate'),
  'konverge site --show-vars': withSecrets('konverge site --show-vars host0'),
  'konverge exec': withHosts('konverge exec -- true'),
  'konverge facts': withHosts('konverge facts'),
  'konverge secrets keygen': { size: noInput, command: 'konverge secrets keygen identity$$' },
  'konverge secrets pubkey': { size: noInput, command: 'konverge secrets pubkey' },
  'konverge secrets encrypt': withSecrets(
    `echo password | konverge secrets encrypt --in ${file} --key passwords.new$$`,
  ),
  'konverge secrets generate': withSecrets(`konverge secrets generate --in ${file} --key passwords.new$$`),
  'konverge secrets ca': withSecrets(`konverge secrets ca --in ${file} --key authority$$`),
  'konverge secrets show': withSecrets(`konverge secrets show --in ${file} --key passwords.bench1`),
  'konverge secrets rekey': withSecrets('konverge secrets rekey'),
  // The first run also encrypts the file.
  'konverge secrets edit': {
    size: 1000,
    files: (items) => ({ 'vars.yaml': items.map(({ name }) => `${name}: password\n`).join('') }),
    command: `[ -e vars.yaml.age ] || konverge secrets encrypt vars.yaml
VISUAL="sed -i 1s/password/password$$/" konverge secrets edit vars.yaml.age`,
  },
  'konverge scaffold-role': 'it needs Ansible, and a project in an Ansible repository',
};
