import { z } from 'zod';

// Of each schema that it meets zod makes a function, which V8 has to compile: more work than to check the few values that we have, also
// those of 500 hosts. It must be told before the first schema is made.
z.config({ jitless: true });
