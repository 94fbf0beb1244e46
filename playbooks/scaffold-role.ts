#!/usr/bin/env node
import { scaffoldRole } from 'konverge/ansible';

export const description = 'Start the port of an Ansible role.';

await scaffoldRole(import.meta);
