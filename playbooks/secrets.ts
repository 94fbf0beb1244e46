#!/usr/bin/env node
import { secretsMain } from 'konverge';

export const description = 'Create age identities and encrypt vars.';

await secretsMain(import.meta);
