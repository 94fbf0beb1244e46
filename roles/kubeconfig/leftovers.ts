// Takes the admin kubeconfig away from the users that were removed from the vars.

import type { PlaybookUsers } from '../../kube/certificates/playbook-users.ts';
import { userKubeconfigAbsent } from '../../kube/certificates/user-kubeconfig.ts';
import { adminConf } from '../../kube/paths.ts';
import { type AnyResource, type Context, type Probe, sh } from '../../lib/index.ts';
import { named, type RecordEntry, undoRecord, withoutEntries, withQuery } from '../../lib/internal.ts';

const record = undoRecord('kubeconfig');

const toEntries = (users: readonly string[]): readonly RecordEntry[] => users.map((name) => ({ type: 'user', name }));

export const recordedUsers = (users: readonly string[]): AnyResource => record.add(toEntries(users));

/**
 * Lists the users, other than `listed`, whose own kubeconfig names this cluster's CA and kubeadm's admin. It looks at the
 * local accounts and at `others`, because a directory service may have thousands.
 */
const adminUsersProbe = (listed: readonly string[], others: readonly string[]): Probe<readonly string[]> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'admin-kubeconfigs',
        sh`{ cat /etc/passwd; ${others.length === 0 ? sh`:` : sh`getent passwd ${others}`}; } | while IFS=: read -r user _ _ _ _ home _; do
  listed=${` ${listed.join(' ')} `} config=$home/.kube/config
  case $listed in *" $user "*) continue ;; esac
  if [ -f "$config" ] && [ "$(stat -c %U "$config")" = "$user" ] && grep -qs 'name: kubernetes-admin$' "$config" &&
    ca=$(grep -so 'certificate-authority-data: .*' ${adminConf}) && grep -qF "$ca" "$config"; then echo "$user"; fi
done`,
      ),
      parse: (out: Buffer) => [...new Set(out.toString().split('\n').filter(Boolean))],
      assumed: [],
    },
  );

/** kubeadm tells its users to copy admin.conf, so only the record proves that a copy is konverge's. */
export async function removeLeftoverUsers(context: Context, users: readonly string[]): Promise<void> {
  const [recorded, found] = await Promise.all([record.read(context), context.read(adminUsersProbe(users, []))]);
  const leftovers = withoutEntries(recorded, toEntries(users)).map(({ name }) => name);
  const forget = (names: readonly string[]): AnyResource => record.drop(toEntries(names));
  noteRemaining(context, leftovers.length === 0 ? found : await removeCopies(context, users, leftovers, forget));
}

/** A user keeps the file while `site` or another playbook lists it. */
export async function removeDroppedUsers(
  context: Context,
  users: readonly string[],
  { dropped, ofOthers, forget }: PlaybookUsers,
): Promise<void> {
  if (dropped.length === 0) return;
  const listed = [...users, ...ofOthers, ...(await record.read(context)).map(({ name }) => name)];
  const { kept = [], leftovers = [] } = Object.groupBy(dropped, (user) =>
    listed.includes(user) ? 'kept' : 'leftovers',
  );
  await context.ensure(forget(kept));
  if (leftovers.length === 0) return;
  const remaining = await removeCopies(context, listed, leftovers, forget);
  noteRemaining(
    context,
    remaining.filter((user) => leftovers.includes(user)),
  );
}

function noteRemaining(context: Context, users: readonly string[]): void {
  for (const user of users) {
    context.note(
      `~${user}/.kube/config grants cluster-admin access, but kubeconfig.users does not list ${user}; list the user, or delete the file`,
      { id: 'kubeconfig-kept' },
    );
  }
}

/** Returns the users outside `users` that still have access, for example through a copy that they have edited. */
async function removeCopies(
  { check, ensure, note, read }: Context,
  users: readonly string[],
  leftovers: readonly string[],
  forget: PlaybookUsers['forget'],
): Promise<readonly string[]> {
  const [outcomes] = await ensure(leftovers.map((user) => userKubeconfigAbsent(user)));
  const removed = leftovers.filter((_, i) => outcomes[i]?.status !== 'ok');
  for (const user of removed) {
    note(
      `a copy that ${user} has made of ~/.kube/config is valid until it expires, or you run npx konverge rotate-ca`,
      {
        id: 'kubeconfig-copies',
      },
    );
  }
  const remaining = (await read(adminUsersProbe(users, leftovers))).filter(
    (user) => !(check && removed.includes(user)),
  );
  await ensure(forget(leftovers.filter((user) => !remaining.includes(user))));
  return remaining;
}
