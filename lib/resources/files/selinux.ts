import { type Script, sh } from '../../script/sh.ts';

/** What is new on a host has the label of the folder that it was made in: where SELinux is on, it is given its own. */

const selinuxIsOn = sh`command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled`;

/** Afterwards what is at `path` (a word of the shell) has the label that the policy has for that path. */
export const restoreLabel = (path: Script): Script => sh`if ${selinuxIsOn}; then restorecon ${path}; fi`;

/** Makes `folder` (a word of the shell) and the missing ones above it, 0755, each with its own label; fails as mkdir does. */
export const makeDirs = (folder: Script): Script =>
  sh`(umask 022; if ${selinuxIsOn}; then mkdir -pZ ${folder}; else mkdir -p ${folder}; fi)`;
