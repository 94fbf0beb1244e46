import { z } from 'zod';
import { fields } from '../../lib/index.ts';

export const bundleVerifyVars = z.strictObject({
  folder: fields.absolutePath.describe('where the bundle lies on this host: docs/bundle.md'),
});
