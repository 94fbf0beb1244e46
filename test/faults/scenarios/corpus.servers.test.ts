/* evidence
needs: no lab
covers: [compat, lib/resources]
proves:
  No cluster; the programs of the compatibility corpus, compared with all earlier releases: hosts without a cluster
*/

import { compareCorpus } from '../../compat/corpus/compare.ts';

compareCorpus('all releases');
