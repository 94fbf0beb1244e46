import { expect, test } from 'vitest';
import { packageToolError } from '../../../../lib/resources/packages/package-errors.ts';
import { runTools } from '../../../../lib/resources/packages/package-tools.ts';
import { lines, sh } from '../../../../lib/script/sh.ts';
import { localWriter, shells } from '../../../support/resource-harness.ts';

const steps = ['dpkg --configure -a', 'apt-get update', 'apt-cache madison', 'apt-get install a', 'apt-mark hold a'];

test.each(steps)('runTools names the command that failed: %s', async (failing) => {
  const script = lines(
    sh`step() { echo "output of $1" >&2; return "$2"; }`,
    ...steps.map((step) => sh`tool ${step} step ${step} ${step === failing ? 7 : 0} || fail`),
  );
  for (const shell of shells) {
    await expect(runTools(localWriter(shell), script, {})).rejects.toMatchObject({
      message: `${failing} failed (exit 7)`,
      details: { ran: failing, fix: `run \`${failing}\` on the host, correct what it reports, then run again` },
    });
  }
});

// The messages of apt 2.6 and 3.0, dpkg 1.21, dnf 4.14 and dnf5 5.1.
test.each([
  [
    'All matches were filtered out by exclude filtering for argument: kubelet',
    'remove the exclude for kubelet from dnf.conf',
  ],
  ["Argument 'kubelet' matches only excluded packages.", 'remove the exclude for kubelet from dnf.conf'],
  [
    'E: Malformed entry 1 in list file /etc/apt/sources.list.d/odd.list (Suite)\nE: The list of sources could not be read.',
    'correct /etc/apt/sources.list.d/odd.list;',
  ],
  [
    'Parsing file "/etc/yum.repos.d/a.repo" failed: IniParser: Missing section header',
    'correct /etc/yum.repos.d/a.repo',
  ],
  ['E: The list of sources could not be read.', 'correct the repository file'],
  ['dpkg: error processing package kubelet (--configure):', 'correct the error from the package script (kubelet)'],
  [
    'W: Failed to fetch http://m.test/InRelease  The following signatures were invalid: EXPKEYSIG 234654DA9A296436',
    "a repository's key has expired",
  ],
  ['The following packages have unmet dependencies:', 'choose compatible versions'],
  ['E: Failed to fetch http://m.test/x  Could not connect to m.test:80', 'check that the host can reach its package'],
  ['The following signatures could not be verified: NO_PUBKEY 234654DA9A296436', 'import the signing key'],
  ['/usr/bin/sqv returned an error code (1), error message is: Missing key E128793A', 'import the signing key'],
  [
    'Caused by:     Signature Packet v3 is not considered secure since 2026-02-01T00:00:00Z\nE: The repository is not signed.',
    'use a newer version',
  ],
  ['something else', 'run `apt-get install a` on the host, correct what it reports'],
])('packageToolError suggests a fix for: %s', (output, fix) => {
  const { message, details } = packageToolError('apt-get install a failed (exit 100)', output);
  expect([message, details.ran, details.said]).toEqual([
    'apt-get install a failed (exit 100)',
    'apt-get install a',
    output,
  ]);
  expect(details.fix).toContain(fix);
});
