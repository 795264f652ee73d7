/** The exports that higher-level components use in their CLI commands. */
export { deployManifest } from './component/cli/deploy.ts'
export { importImage } from './component/cli/image-import.ts'
export { bytesOfQuantity, planDeployment } from './component/cli/manifest.ts'
export { type CallVms, replaceVm, type Review, reviewManifest } from './component/cli/review.ts'
export { findSavedLogin } from './component/cli/saved-login.ts'
export { execute } from './component/commands.ts'
export { differencesOf, type VmChange } from './component/manifest-changes.ts'
export { memoryFor } from './core/memory/vm-memory.ts'
export {
  /** @deprecated Import it from `@mycelium/lan`. */
  vmName,
} from '@mycelium/lan'
