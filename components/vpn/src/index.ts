/**
 * Keys, configuration files and QR codes for the WireGuard app.
 *
 * @packageDocumentation
 */
export { type DeviceProfile, renderConfig } from './core/device-config.ts'
export { createKeyPair, type KeyPair } from './key-pair.ts'
export { renderQrCode } from './qr-code.ts'
