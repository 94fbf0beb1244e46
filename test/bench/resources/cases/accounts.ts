import { publicKey } from '../../../support/public-key.ts';
import { type Cases, each, loop, readEach } from '../case.ts';

const addUsers = loop('useradd -m -G adm $name');
const addGroups = loop('groupadd $name');
const addKey = `install -d -m 700 -o $name /home/$name/.ssh
echo ${publicKey('bench')} | install -m 600 -o $name /dev/stdin /home/$name/.ssh/authorized_keys`;
const keys = each((k, { name }) => k.authorizedKeys(name, [publicKey(name)]));

export const accountCases: Cases = {
  user: { size: 20, run: each((k, { name }) => k.user(name, { groups: ['adm'] })), bare: addUsers },
  'user: target': {
    size: 200,
    run: each((k, { name }) => [k.user(name), k.authorizedKeys(name, [publicKey(name)])]),
    bare: loop(`useradd -m $name\n${addKey}`),
  },
  userAbsent: {
    size: 20,
    setup: addUsers,
    run: each((k, { name }) => k.userAbsent(name)),
    bare: loop('userdel $name'),
  },
  group: { size: 50, run: each((k, { name }) => k.group(name)), bare: addGroups },
  groupAbsent: {
    size: 20,
    setup: addGroups,
    run: each((k, { name }) => k.groupAbsent(name)),
    bare: loop('groupdel $name'),
  },
  membershipAbsent: {
    size: 20,
    setup: addUsers,
    run: each((k, { name }) => k.membershipAbsent(name, 'adm')),
    bare: loop('gpasswd -d $name adm'),
  },
  authorizedKeys: { size: 20, setup: addUsers, run: keys, bare: loop(addKey) },
  authorizedKeysAbsent: {
    size: 20,
    setup: addUsers,
    before: keys,
    run: each((k, { name }) => k.authorizedKeysAbsent(name, [publicKey(name)])),
  },
  userInfo: { size: 50, setup: addUsers, run: readEach((k, { name }) => k.userInfo(name)), changes: 'never' },
  groupInfo: { size: 50, setup: addGroups, run: readEach((k, { name }) => k.groupInfo(name)), changes: 'never' },
};
