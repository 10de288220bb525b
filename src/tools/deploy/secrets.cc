#include "deploy/secrets.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <string>
#include <type_traits>

#include "crypto/openssl_pointer.h"
#include "project/project_files.h"

namespace grapevine::tools {

namespace {

constexpr std::string_view kSettingNameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
constexpr std::array kLoginSettings = {"_auth", "_password", "npmAuth"};
constexpr std::string_view kMaskedVariable = "$";

std::string_view SkipAnyOf(std::string_view text, std::string_view characters) {
  return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

// Masks ${NAME}, npm's ${NAME?}, and Yarn's ${NAME:-}. A variable with a fallback stays, because that may be a secret.
std::string MaskVariables(std::string line) {
  for (std::size_t at = 0; (at = line.find("${", at)) != std::string::npos; ++at) {
    const std::string_view rest =
        SkipAnyOf(SkipAnyOf(std::string_view(line).substr(at + 2), kSettingNameCharacters), "?:-");
    if (rest.starts_with('}')) line.replace(at, line.size() - rest.size() + 1 - at, kMaskedVariable);
  }
  return line;
}

// A login is USER:PASSWORD, or a token alone.
bool IsLiteralLogin(std::string_view login) { return login.substr(login.find(':') + 1) != kMaskedVariable; }

bool HasLoginInUrl(std::string_view line) {
  for (std::size_t at = 0; (at = line.find("://")) != std::string_view::npos;) {
    line.remove_prefix(at + 3);
    const std::size_t end = line.substr(0, line.find_first_of("/ ")).rfind('@');
    if (end != std::string_view::npos && IsLiteralLogin(line.substr(0, end))) return true;
  }
  return false;
}

// An empty value counts too, because YAML may have the value in the next line.
bool HasLiteralSetting(std::string_view line, std::string_view name) {
  for (std::size_t at = 0; (at = line.find(name)) != std::string_view::npos;) {
    const bool has_user = line.substr(at).starts_with("npmAuthIdent");
    line = SkipAnyOf(line.substr(at), kSettingNameCharacters);
    std::string_view value = SkipAnyOf(line, "\"' \t=:");
    value = value.substr(0, std::min({value.find_first_of("\"',}"), value.find(" #"), value.find(" ;")}));
    value = value.substr(0, value.find_last_not_of(" \t") + 1);
    if (has_user ? IsLiteralLogin(value) : value != kMaskedVariable) return true;
  }
  return false;
}

template <auto Parse, auto Free>
auto ParseDerWith(std::string_view der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  auto* const parsed = Parse(nullptr, &bytes, static_cast<long>(der.size()));
  ERR_clear_error();
  return crypto::OpenSslPointer<std::remove_pointer_t<decltype(parsed)>, Free>(parsed);
}

bool IsDerPrivateKey(std::string_view der) {
  // A digest has the same structure as encrypted PKCS #8, and differs in its algorithm.
  if (const auto encrypted = ParseDerWith<d2i_X509_SIG, X509_SIG_free>(der)) {
    const X509_ALGOR* algorithm = nullptr;
    X509_SIG_get0(encrypted.get(), &algorithm, nullptr);
    return EVP_get_digestbyobj(algorithm->algorithm) == nullptr;
  }
  // The first call also recognises PKCS #8 with an algorithm that OpenSSL lacks.
  return ParseDerWith<d2i_PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free>(der) != nullptr ||
         ParseDerWith<d2i_AutoPrivateKey, EVP_PKEY_free>(der) != nullptr;
}

}  // namespace

bool HasRegistryLogin(std::string_view settings) {
  // npm ends a line at either character.
  return std::ranges::any_of(project::SplitAt(settings, "\r\n"), [](const std::string& written) {
    const std::string line = MaskVariables(written);
    return HasLoginInUrl(line) ||
           std::ranges::any_of(kLoginSettings, [&](const char* name) { return HasLiteralSetting(line, name); });
  });
}

// A store cannot be opened without its password, but the object identifiers of its keys are not encrypted.
bool HasBinaryPrivateKey(std::string_view content) {
  constexpr std::string_view kJksKey = "\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01";
  constexpr std::string_view kJceksKey = "\x2b\x06\x01\x04\x01\x2a\x02\x13\x01";
  constexpr std::string_view kKeyBag = "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x0a\x01\x01";
  constexpr std::string_view kShroudedKeyBag = "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x0a\x01\x02";
  if (content.starts_with("\xfe\xed\xfe\xed") || content.starts_with("\xce\xce\xce\xce"))
    return content.contains(kJksKey) || content.contains(kJceksKey);
  // `openssl ecparam -genkey` writes the identifier of the curve before the key.
  if (content.size() > 2 && content[0] == V_ASN1_OBJECT)
    content.remove_prefix(std::min(content.size(), std::size_t{2} + static_cast<unsigned char>(content[1])));
  if (!content.starts_with('\x30')) return false;
  // PKCS #12 has version 3 after the tag and the length of its sequence.
  constexpr std::size_t kStoreHeaderBytes = 10;
  if (content.substr(0, kStoreHeaderBytes).contains("\x02\x01\x03\x30"))
    return content.contains(kKeyBag) || content.contains(kShroudedKeyBag);
  return IsDerPrivateKey(content);
}

}  // namespace grapevine::tools
