#!/usr/bin/env -S node --import tsx
import { importKubespray } from 'konverge';

// An inventory of Kubespray in our words: npx tsx playbooks/import-kubespray.ts inventory/mycluster --into inventory/prod
await importKubespray(import.meta, { optional: ['etcd'] });
