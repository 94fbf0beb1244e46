// Compares Kubespray's etcd service.

import { account, initialEnv } from '../../../kube/etcd/external/paths.ts';
import { etcd } from '../../../roles/etcd/index.ts';
import { memberFlags } from '../../../roles/etcd/internal.ts';
import { kubespray } from '../kubespray.ts';
import { etcdUnit, parseFlags } from '../read/survey.ts';
import { splitWords } from '../read/unit-file.ts';
import { type Field, flagFields, type Replacement } from './fields.ts';
import { type Subject, templatesOf } from './subject.ts';
import { environmentFields, unitFields } from './units.ts';

/** Returns the flags of the command and the variables `ETCD_*` as flags, with one field for each URL. */
const withFlagFields = (fields: readonly Field[]): readonly Field[] =>
  fields
    .flatMap(([key, value]) => {
      if (key === 'ExecStart') return flagFields(parseFlags(splitWords(value)));
      const name = /^Environment\.ETCD_(\w+)$/.exec(key)?.[1];
      return name === undefined
        ? [[key, value] as const]
        : flagFields([[name.toLowerCase().replaceAll('_', '-'), value]]);
    })
    .flatMap(([key, value]) => (key.endsWith('-urls') ? value.split(',') : [value]).map((each): Field => [key, each]));

export function compareEtcd({ host, vars }: Subject): readonly Replacement[] {
  const { files } = host.survey;
  const data = { account, initialEnv, unsupportedArch: '', flags: memberFlags(host, vars.etcd) };
  const after = withFlagFields(unitFields(templatesOf(etcd).template('etcd.service.ejs', data)));
  const environment = environmentFields(files.get(kubespray.etcdEnv) ?? '');
  return [
    { id: 'etcd.env', name: kubespray.etcdEnv, before: withFlagFields(environment), after },
    { id: 'etcd.service', name: etcdUnit, before: withFlagFields(unitFields(files.get(etcdUnit) ?? '')), after },
  ];
}
