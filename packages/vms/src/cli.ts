/** For the commands of components above this one. */
export { deployManifest, differencesOf } from './cli/deploy.ts'
export { bytesOfQuantity, planDeployment } from './cli/manifest.ts'
export { findSavedLogin } from './cli/saved-login.ts'
export { vmName } from './commands.ts'
export { memoryFor } from './core/vm-memory.ts'
