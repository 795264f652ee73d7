/** usage: pebble.ts ADDRESS. Runs an ACME server and a DNS provider, and describes them as JSON. */
import { startPebble } from '@mycelium/test-support/pebble'

// Both end with the PID namespace.
console.log(JSON.stringify(await startPebble({ defer: () => {} }, process.argv[2] ?? '')))
