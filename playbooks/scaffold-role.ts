#!/usr/bin/env -S node --import tsx
import { scaffoldRole } from 'konverge/ansible';

export const description = 'Start the port of an Ansible role.';

await scaffoldRole(import.meta);
