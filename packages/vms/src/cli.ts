/** The exports that higher-level components use in their CLI commands. */
export { deployManifest, differencesOf } from './component/cli/deploy.ts'
export { bytesOfQuantity, planDeployment } from './component/cli/manifest.ts'
export { findSavedLogin } from './component/cli/saved-login.ts'
export { vmName } from './component/commands.ts'
export { memoryFor } from './core/vm-memory.ts'
