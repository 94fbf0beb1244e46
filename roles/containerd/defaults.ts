import { fromCatalogue, releaseShape, resolveSource, resolveVersion } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { pauseImage } from '../../kube/downloads/sources.ts';
import { type ToolVars, toolsUnless } from '../../kube/downloads/tools.ts';
import { artifact } from '../../lib/index.ts';
import { type ContainerdVars, containerdVars } from './vars.ts';

const { registries, sandboxImage } = containerdVars.shape;

export const containerdInput = containerdVars
  .extend({
    ...releaseShape('1.6.33', artifact),
    sandboxImage: sandboxImage.optional().describe('pause image; default: the one that kubeadm uses'),
  })
  .transform(
    fromCatalogue((vars, catalogue): ContainerdVars & ToolVars => ({
      ...vars,
      ...toolsUnless(vars.source),
      registries: { ...registries.parse(bundledRegistries(catalogue)), ...vars.registries },
      version: resolveVersion('containerd', vars, catalogue),
      source: resolveSource('containerd', vars, catalogue),
      sandboxImage: vars.sandboxImage ?? pauseImage(catalogue),
    })),
  );
