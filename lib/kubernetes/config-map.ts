import { command, type Resource, sh } from '../index.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** The ConfigMap `name` of kube-system says `text` under `key`; its other keys stay. The end of the last line does not count. */
export const configMapEntry = (name: string, key: string, text: string, api: ApiServer): Resource<unknown> =>
  command(`ConfigMap ${name}`, {
    changes: [{ path: key, from: 'not as wished', to: 'as wished' }],
    unless: sh`${defineKubectl(api)}
[ "$(k -n kube-system get configmap ${name} -o ${`jsonpath={.data.${key}}`})" = ${text.trimEnd()} ]`,
    run: sh`${defineKubectl(api)}
k -n kube-system patch configmap ${name} --type merge -p ${JSON.stringify({ data: { [key]: text } })}`,
  });
