import { host } from '../../entries/testing.ts';

export const inventory = [host('mn01', '10.0.0.11', 'controlPlane'), host('wn01', '10.0.0.21', 'workers')];
