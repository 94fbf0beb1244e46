// The arguments of apt-get, which the real commands and their simulations share.

import type { PackageOptions } from './package-manager.ts';

export const aptOptions = ['-q', '-y', '-o', 'APT::Cmd::Pattern-Only=true', '--no-install-recommends'];

/** Unless a version is named, apt downgrades only to follow a pin of apt_preferences(5). */
const followPins = '--allow-downgrades';

export const upgradeArguments = ['upgrade', '--with-new-pkgs', followPins];

/** apt changes a held package only if it is named. The names follow these arguments. */
export const installArguments = ({ version, allowDowngrade, recommends }: PackageOptions): readonly string[] => [
  'install',
  '--allow-change-held-packages',
  ...(version === undefined || allowDowngrade === true ? [followPins] : []),
  ...(recommends === true ? ['--install-recommends'] : []),
];
