#!/usr/bin/env node
import { execOnHosts } from 'konverge';

export const description = 'Run one command on many hosts, as root.';

await execOnHosts(import.meta, { optional: ['etcd', 'workers'] });
