import type { z } from 'zod';
import { calicoEnabled } from '../../lib/compat/calico-enabled.ts';
import { fields } from '../../lib/index.ts';
import { calicoSettings } from '../../roles/calico/index.ts';

export const calico = calicoSettings
  .extend({
    enabled: calicoEnabled,
    timeout: fields.seconds.default(600).describe('seconds until Calico runs on every host'),
  })
  .prefault({});

export type Calico = z.output<typeof calico>;
