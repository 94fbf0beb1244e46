#!/usr/bin/env node
import { runReadCommand } from 'konverge';
import { kubeconfigCommand } from 'konverge/cluster';

/** Writes a kubeconfig on this machine. See docs/operations/kubeconfig.md. */
export const kubeconfig = kubeconfigCommand;

await runReadCommand(import.meta, kubeconfig);
