#!/usr/bin/env -S node --import tsx
import { secretsMain } from 'konverge';

export const description = 'Create age identities and encrypt vars.';

await secretsMain(import.meta);
