#!/usr/bin/env node
import { importKubespray } from 'konverge';

export const description = 'Convert a Kubespray inventory.';

await importKubespray(import.meta, { optional: ['etcd', 'workers'] });
