/**
 * The order within the large packages, lowest first, for `.dependency-cruiser.mjs`. A key is a
 * directory. Its layers name everything in it: subdirectories with a slash, and files without
 * `.ts`. Each may import only from lower layers, except that files of one layer may import each
 * other.
 */
export const directoryLayers = {
  // component
  'packages/component/src': [
    ['constants', 'errors', 'remedy'],
    ['core/'],
    ['commands/', 'diagnostics/', 'machine/', 'records/', 'services/'],
    ['client/', 'signed/'],
    ['yaml'],
    ['cli/'],
    ['contract/'],
    ['peers/', 'toolkit/'],
    ['host/', 'secrets/'],
    ['admin/'],
    ['cli', 'conversation', 'core', 'diagnostics', 'host', 'index', 'peers', 'records', 'signed'],
    ['testing/'],
    ['ssh-key', 'testing'],
  ],

  // compose
  // (compose entries)

  // endophyte
  // (endophyte entries)

  // spores
  // (spores entries)

  // storage
  // (storage entries)

  // vms
  // (vms entries)
}
