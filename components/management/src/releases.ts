/**
 * The releases on one machine: their slots, their ledger and the checks before they run.
 *
 * @packageDocumentation
 */
export {
  DaemonReleases,
  type DaemonReleasesDeps,
  type DaemonReleasesInit,
} from './releases/daemon-releases.ts'
export { environmentOf, type Launch, LAUNCH_VARIABLE, type Program } from './releases/programs.ts'
export { verifiedProgram } from './releases/verified-program.ts'
export { readReleaseLedger } from './releases/ledger.ts'
export { readFormats } from './releases/stored-formats.ts'
