#!/usr/bin/env -S node --import tsx
import { releasesTable } from 'konverge/cluster';

// Which releases go together, by the minor version of Kubernetes: `versions: { kubernetes: … }` alone chooses the others.
process.stdout.write(releasesTable(new Date()));
