// The public API of 'konverge/ansible': docs/reference/api.md.

import '../lib/core/setup.ts';
