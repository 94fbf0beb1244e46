import { describe, expect, test } from 'vitest';
import { filesProbe, surveyProbe } from '../../../commands/adopt/read/survey.ts';
import { sh } from '../../../lib/index.ts';
import { collectScripts } from '../../support/collect-scripts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, stubCommands } from '../../support/stub-commands.ts';

const dpkg = (installed: string, removalCode: number): string => `case "$1 $2" in
  '--no-act --log') shift 5; echo "docker.io depends on $*" >&2; exit ${removalCode} ;;
  ${installed}) echo 'Status: install ok installed' ;;
  *) exit 1 ;;
esac`;

const rpm = `case "$1 $3" in
  '-q containerd.io') ;;
  -e*) shift 2; echo "$* is needed by docker-ce" >&2; exit 1 ;;
  *) exit 1 ;;
esac`;

describe.each(shells)('%s', (shell) => {
  test.each([
    ['no packages', { dpkg: dpkg('none', 1) }, [], ''],
    ['removable packages', { dpkg: dpkg('*runc', 0) }, ['runc'], ''],
    [
      'packages that another depends on',
      { dpkg: dpkg('*containerd | *runc', 1) },
      ['containerd', 'runc'],
      'docker.io depends on containerd runc',
    ],
    ['an rpm that another depends on', { rpm }, ['containerd.io'], 'containerd.io is needed by docker-ce'],
  ])('the survey of a runtime with %s', async (_, stubs, packages, removalError) => {
    const folder = await stubCommands(stubs);
    collectScripts([surveyProbe.script]);
    // BusyBox has its own dpkg and rpm, which only functions hide.
    const script = sh`command() { [ -x ${folder}/"$2" ]; }
dpkg() { ${folder}/dpkg "$@"; }
rpm() { ${folder}/rpm "$@"; }
${surveyProbe.script}`;
    const { code, stdout } = await runOn(shell, script);
    const survey = surveyProbe.parse(stdout);
    expect([code, survey.list('packages'), survey.text('removalError')]).toEqual([0, packages, removalError]);
  });

  test.each([[[]], [['a b', 'missing']]])('the files %j are read if they exist', async (names) => {
    const root = await createFileTree({ 'a b': 'text\n' });
    const probe = filesProbe(names.map((name) => `${root}/${name}`));
    const { code, stdout } = await runOn(shell, probe.script);
    expect([code, [...probe.parse(stdout)]]).toEqual([0, names.length === 0 ? [] : [[`${root}/a b`, 'text\n']]]);
  });
});
