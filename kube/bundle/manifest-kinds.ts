/**
 * File extensions of manifests in a bundle, by media type. A web server with this table can serve as a pull-only
 * registry (https://github.com/opencontainers/distribution-spec, "Pull"). roles/mirror configures one.
 */
export const manifestKinds = {
  'application/vnd.oci.image.index.v1+json': 'oci-index',
  'application/vnd.oci.image.manifest.v1+json': 'oci-manifest',
  'application/vnd.docker.distribution.manifest.list.v2+json': 'docker-list',
  'application/vnd.docker.distribution.manifest.v2+json': 'docker-manifest',
} as const;
