#!/usr/bin/env -S node --import tsx
import { printMain } from 'konverge';
import { releasesTable } from 'konverge/cluster';

export const description = 'List the component versions for each Kubernetes release.';

await printMain(import.meta, description, () => releasesTable(new Date()));
