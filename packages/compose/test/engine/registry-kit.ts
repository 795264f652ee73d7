/** Starts local image registries for the engine tests. */
import { onTestFinished } from 'vitest'
import {
  type LocalRegistry,
  type LocalRegistryInit,
  type NativeEngine,
  startLocalRegistry,
} from '../../src/testing.ts'

/**
 * Starts a registry in the engine's network namespace until the test ends. All registries serve the
 * same images.
 */
export async function startRegistry(
  { pid }: NativeEngine,
  init: Omit<LocalRegistryInit, 'prefix' | 'directory'>,
): Promise<LocalRegistry> {
  const prefix = ['nsenter', `--target=${pid}`, '--net']
  const registry = await startLocalRegistry({ ...init, prefix, directory: `/proc/${pid}/root/tmp` })
  onTestFinished(() => registry[Symbol.asyncDispose]())
  return registry
}
