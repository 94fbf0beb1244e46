#!/usr/bin/env -S node --import tsx
import { lookAtHosts } from 'konverge';
import { kubeconfigCommand } from 'konverge/cluster';

/** Fetches the admin kubeconfig to this machine: docs/kubeconfig.md. */
export const kubeconfig = kubeconfigCommand;

await lookAtHosts(import.meta, kubeconfig);
