// The API server takes some reserved settings from a file instead of a flag. These checks read such files in `componentFiles`.

import { isSecret, type Problem, reveal } from '../../../../lib/index.ts';
import { getAtPath, parseYamlDocument } from '../../../../lib/internal.ts';
import { at, attempt, error, note } from '../../../core/problems.ts';
import { toList } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';

/** The paths that kubeadm's probes and haproxy request without credentials. */
const anonymousPaths = ['/livez', '/readyz'];

function checkAuthentication(config: unknown): Problem | false {
  const anonymous = getAtPath(config, ['anonymous']) ?? undefined;
  if (anonymous === undefined) return false;
  if (getAtPath(anonymous, ['enabled']) !== true) {
    const fix = `set anonymous.enabled: true, and limit it with the conditions ${anonymousPaths.join(', ')}`;
    return error('disables anonymous requests, so the health checks would mark every API server as down', fix);
  }
  const allowed = toList(getAtPath(anonymous, ['conditions'])).map((condition) => getAtPath(condition, ['path']));
  const missing = allowed.length === 0 ? [] : anonymousPaths.filter((path) => !allowed.includes(path));
  const message = `does not allow anonymous requests for ${missing.join(', ')}, which health checks make`;
  return missing.length > 0 && note(message, 'add these paths to anonymous.conditions');
}

/** Only a note, because a webhook can decide in their place. */
function checkAuthorization(config: unknown): Problem | false {
  const types = toList(getAtPath(config, ['authorizers'])).map((authorizer) => getAtPath(authorizer, ['type']));
  const missing = ['Node', 'RBAC'].filter((type) => !types.includes(type)).join(' and ');
  const message = `lacks ${missing}: kubelets need the Node authorizer, and kube-system needs RBAC`;
  return types.length > 0 && missing !== '' && note(message, `add ${missing} to authorizers`);
}

const checksByFlag = new Map([
  ['authentication-config', checkAuthentication],
  ['authorization-config', checkAuthorization],
]);

export const checkConfigFiles = ({ componentFiles }: ClusterVars): readonly Problem[] =>
  Object.entries(componentFiles?.apiServer ?? {}).flatMap(([name, { content, flag = '' }]) => {
    const text = isSecret(content) ? reveal(content) : content;
    // The API server reads YAML 1.1, in which `no` and `off` are false.
    const read = (): unknown => parseYamlDocument(text, { version: '1.1' }).toJS();
    return at(['componentFiles', 'apiServer', name, 'content'], checksByFlag.get(flag)?.(attempt(read)));
  });
