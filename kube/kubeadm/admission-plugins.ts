/** The API server does not start with these admission plugins unless it has their configuration. */
export const pluginsWithConfiguration: readonly string[] = ['EventRateLimit', 'ImagePolicyWebhook'];
