/**
 * Ends of the names of manifests in a bundle, by their media types: a web server that knows this table is a registry to pull
 * from (https://github.com/opencontainers/distribution-spec, "Pull"). roles/mirror configures it.
 */
export const manifestKinds = {
  'application/vnd.oci.image.index.v1+json': 'oci-index',
  'application/vnd.oci.image.manifest.v1+json': 'oci-manifest',
  'application/vnd.docker.distribution.manifest.list.v2+json': 'docker-list',
  'application/vnd.docker.distribution.manifest.v2+json': 'docker-manifest',
} as const;
