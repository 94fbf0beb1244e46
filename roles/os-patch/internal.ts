// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { checkAvailability } from './availability.ts';
export { kubeletRunning, prepareReboot, resumeService } from './control-plane.ts';
export { hostStateProbe, temporary } from './node.ts';
export { osPatchVars, patchSettings } from './vars.ts';
