/** Test helpers: the guest's Docker engine without a VM, and cases to run on it. */
export { KEY_OBSERVATIONS, observeKeyCases, writeKeyCases } from './testing/key-cases.ts'
export {
  type LocalRegistry,
  type LocalRegistryInit,
  localRegistryLack,
  startLocalRegistry,
} from './testing/local-registry.ts'
export { type NativeEngine, nativeEngineLack, startNativeEngine } from './testing/native-engine.ts'
export { PROXY_IMAGE } from './core/https/proxy-backends.ts'
