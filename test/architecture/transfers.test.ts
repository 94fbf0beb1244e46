import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

/** The source without comments, and without text in single quotes, which is a message or a title. */
const codeOf = (file: string): string => read(file).replaceAll(/^\s*(?:\/?\*|\/\/|# ).*$|'[^'\n]{12,}'/gm, '');

const files = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')].filter(
  (file) => !file.startsWith('lib/resources/transfers/') && !file.startsWith('lib/migrations/former-'),
);

/** A request with `--noproxy` goes to the cluster itself. */
const transferCommands = [
  /\b(?:curl|wget) (?!.*--noproxy|-v\b)[-"$]/,
  /\b(?:curl_url|wget_url|wget_with_headers|(?:wget|apt|update)_attempt) [-"$]/,
  /\b(?:apt-get|dnf) (?:-\w|--assumeno \$|\$)/,
  /\bpull (?:-|"?\$[@1a-z])|\bimages pull\b/,
  /\b(?:helm (?:pull|repo update)|skopeo \$|kubectl kustomize|git (?:clone|fetch|ls-remote) )/,
  /\bawait fetch\((?:url|`|new URL)|'(?:node:https?|undici)'/,
];

const usesPolicy = /(?:^|[ (`])(?:retry(?:_sources)? [a-z]|tool [ $])/m;

/** The files that run such a program without the policy, and why. */
const exceptions: Readonly<Record<string, string>> = {
  'commands/bundle/debian.ts': 'apt reads only the files of the bundle',
  'kube/api/request.sh': 'requests to the API server',
  'kube/host/extra-modules.ts': 'an optional query with a time limit; a failure refuses nothing',
  'lib/resources/compose/podman.sh': 'Podman retries a pull',
  'lib/resources/fetch-url.ts': 'defines the functions that others retry',
  'lib/resources/files/source-receipt.ts': 'a comparison with a time limit; a failure leads to a download',
  'lib/resources/files/url-status.sh': 'a preflight query; a failure gives a note',
  'lib/resources/git/git.ts': "a checkout of the user's repository",
  'lib/resources/http-check.ts': 'a health check',
  'lib/resources/packages/automatic-marks.sh': 'dnf reads only the installed packages',
  'lib/resources/packages/offered-version.ts': 'a preflight query; a failure gives a note',
  'lib/resources/packages/repo-conflicts.ts': 'apt reads only its list of sources',
  'roles/package-repos/unreadable-repos.ts': 'a query with short time limits; a failure gives a note',
};

test('every file that downloads something uses the retry policy', () => {
  const without = files.filter((file) => {
    const code = codeOf(file);
    return transferCommands.some((command) => command.test(code)) && !usesPolicy.test(code);
  });
  expect(without.toSorted()).toEqual(Object.keys(exceptions));
});

test('no transfer has retry options of its own', () => {
  const options = /--retry\b|--(?:re)?tries\b|--waitretry|Acquire::Retries|setopt=\S*retries|\bwget\w* .* -t \d/;
  expect(files.filter((file) => options.test(read(file)))).toEqual([]);
});

test.each([
  'curl -fsSL "$url"',
  'wget -q "$url"',
  'apt-get -q update',
  'crictl pull "$1"',
  'kubeadm config images pull',
])('%s is recognized as a transfer', (line) =>
  expect(transferCommands.some((command) => command.test(line))).toBe(true),
);
