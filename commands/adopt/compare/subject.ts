import type { ClusterVars } from '../../../cluster/vars.ts';
import type { ClusterSettings } from '../../../kube/kubeadm/settings.ts';
import type { RoleContext, Step } from '../../../lib/index.ts';
import { renderSecretTemplate, renderTemplate } from '../../../lib/internal.ts';
import type { SurveyedHost } from '../read/cluster.ts';
import type { Inspection } from '../read/index.ts';

/** A host, and the vars from which its new files are rendered. */
export interface Subject extends Inspection {
  readonly host: SurveyedHost;
  readonly vars: ClusterVars;
  readonly settings: ClusterSettings;
  /** kubeadm's configuration for these settings. */
  readonly config: string;
}

/** Renders the templates of a role outside a run. */
export function templatesOf(role: Pick<Step, 'role'>): Pick<RoleContext, 'template' | 'secretTemplate'> {
  const dir = 'dir' in role ? String(role.dir) : '';
  return {
    template: (name, data) => renderTemplate(dir, name, data),
    secretTemplate: (name, data) => renderSecretTemplate(dir, name, data),
  };
}
