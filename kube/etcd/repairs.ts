// The repairs of etcd that `status` and refusals name.

export const diagnoseFix = 'run npx konverge status, which names the cause and its repair';

/** For a member whose data is damaged, lost or diverged, while the others have a quorum. */
export const replaceMemberCommand = (host: string): string => `npx konverge restore --member ${host} --yes ${host}`;

export const restoreBackupCommand = (cluster: string, file = 'FILE'): string =>
  `npx konverge restore --from ${file} --yes ${cluster}`;

export const recoverQuorumFix = (cluster: string): string =>
  `start the other etcd members if you can; otherwise mark the hosts that are gone with state: 'leaving' in hosts.ts, save the data of a survivor with \`npx konverge backup\`, and run \`${restoreBackupCommand(cluster)}\``;

export const resumeRestoreFix =
  'run `npx konverge restore --from FILE` again with the same backup; if that file is lost, or the cluster was restored without this host, see "Interrupted restores" in node_modules/konverge/docs/operations/backup-restore.md instead';

const mountDisk = "if etcd's data directory is on a disk of its own, mount it and reboot";
const restoreNewestBackup =
  "run `npx konverge restore --from FILE` with the newest backup (the timer's are in /var/lib/konverge/backups on the control-plane nodes)";

/** For a cluster in which no member can start with its data, while a database may still be intact. */
export const lostDataFix = `${mountDisk}; otherwise run \`npx konverge backup\`, which saves any intact database, and the restore that it prints; only if it finds none, ${restoreNewestBackup}`;

/** For a cluster in which every member was examined, and none has a readable database. */
export const noDatabaseFix = `${mountDisk}; if the data is lost, ${restoreNewestBackup}`;

/** Restarts stacked etcd on one node at a time, which adds the flag of protection.ts. */
export const protectCommand = 'npx konverge renew --force';
