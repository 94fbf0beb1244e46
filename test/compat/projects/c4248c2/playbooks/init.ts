#!/usr/bin/env -S node --import tsx
import { initRepository } from 'konverge';

// An inventory in a repository of your own: npx konverge init my-cluster
await initRepository(import.meta);
