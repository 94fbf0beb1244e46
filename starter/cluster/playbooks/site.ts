#!/usr/bin/env node
import { main } from 'konverge';
import { site } from 'konverge/playbooks/site';

// Builds the cluster, or brings it to the desired state. Run it with: npx konverge site
await main(import.meta, site);
