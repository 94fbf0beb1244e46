import { z } from 'zod';
import { findPemProblem } from '../schema/pem.ts';

// The limits are those of k8s.io/apiserver/pkg/apis/apiserver/validation.

/** It is not normalized, because the API server compares it with the claim `iss` character by character. */
const url = z.string().refine((text) => /^https:\/\/[^\s@?#/\\][^\s@?#\\]*$/.test(text) && URL.canParse(text), {
  error: 'is not an https URL without credentials, a query or a fragment',
  params: { fix: 'write, for example, https://id.example.com/realms/main' },
});

const name = z.string().min(1);

// An issuer may serve a self-signed certificate that is not a CA.
const certificates = z.string().superRefine((text, context) => {
  const message = findPemProblem(text, { requireCa: false });
  if (message !== undefined)
    context.addIssue({
      code: 'custom',
      message,
      params: { fix: 'write !file PATH, with a certificate in PEM format' },
    });
});

const issuer = z.strictObject({
  issuer: url.describe('URL of the issuer, exactly as in the claim iss of its tokens'),
  audiences: z.array(name).min(1).describe('accepted values of the claim aud; the first is the client id of kubectl'),
  ca: certificates
    .optional()
    .describe("CA certificates (PEM) of the issuer's TLS certificate; default: those of the system"),
  discoveryUrl: url.optional().describe('full URL of the discovery document, if it is not below the issuer'),
  usernameClaim: name.optional().describe('claim with the user name; default: sub'),
  usernamePrefix: z.string().optional().describe("prefix of the user name; default: 'oidc:'"),
  groupsClaim: name.optional().describe('claim with the groups; default: groups'),
  groupsPrefix: z.string().optional().describe('prefix of each group; default: usernamePrefix'),
  requiredClaims: z.record(name, name).optional().describe('claims that a token must have, with their values'),
  rules: z
    .array(
      z.strictObject({
        expression: name.describe('CEL expression over `claims`'),
        message: name.optional().describe('what the API server logs if it is false'),
      }),
    )
    .optional()
    .describe('conditions that a token must meet'),
  scopes: z.array(name).optional().describe('scopes besides openid that `konverge kubeconfig --oidc` requests'),
});

export const oidcSetting = z
  .array(issuer)
  .max(64)
  .describe('OpenID Connect issuers whose tokens the API server accepts');

export type OidcSetting = z.output<typeof oidcSetting>;
