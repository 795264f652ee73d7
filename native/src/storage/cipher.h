// Encrypts each block with AES-256-XTS, with its number as tweak (packages/storage/src/cipher.ts).
#pragma once

#include <openssl/evp.h>

#include <span>
#include <stdexcept>

#include "storage/bytes.h"

namespace mycelium::storage {

class Cipher {
 public:
  enum Way { kDecrypt, kEncrypt };

  // With an empty key, the cipher leaves data unchanged.
  Cipher(std::span<const uint8_t> key, Way way) : way_(way) {
    if (key.empty()) return;
    context_.reset(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    if (key.size() != 64 || context_ == nullptr ||
        EVP_CipherInit_ex(context_.get(), EVP_aes_256_xts(), nullptr, key.data(), nullptr, way) !=
            1) {
      throw std::invalid_argument("key must be one of AES-256-XTS");
    }
  }

  // Encrypts or decrypts in place. A stored all-zero block decrypts to zeroes.
  void Apply(uint64_t offset, const Bytes& bytes) const {
    if (context_ == nullptr) return;
    for (size_t at = 0; at < bytes.size; at += kBlockBytes) {
      uint8_t* block = bytes.data() + at;
      if (way_ == kDecrypt && IsZeroBlock(block)) continue;
      const auto tweak = std::bit_cast<std::array<uint8_t, 16>>(
          std::array<uint64_t, 2>{(offset + at) / kBlockBytes, 0});
      int count = 0;
      if (EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, tweak.data(), way_) != 1 ||
          EVP_CipherUpdate(context_.get(), block, &count, block, kBlockBytes) != 1) {
        throw std::logic_error("AES-256-XTS refuses a whole block");
      }
    }
  }

 private:
  std::shared_ptr<EVP_CIPHER_CTX> context_;
  Way way_;
};

}  // namespace mycelium::storage
