import { decodeForRewrite, requireText } from '../../core/text.ts';

/** Decodes a vars file that is about to be rewritten. @throws BadInput for content that rewriting would damage */
export const decodeVarsFile = (bytes: Buffer, file: string): string => requireText(file, decodeForRewrite(bytes));
