#include "runtime/token/pkcs11_login.h"

#include <dlfcn.h>
#include <fmt/ranges.h>
#include <link.h>
#include <p11-kit/p11-kit.h>

#include <filesystem>
#include <utility>

#include "crypto/der.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// All keys of an organisation may have the same AltID, and a YubiHSM holds so many.
constexpr std::size_t kMaxFoundKeys = 256;
constexpr std::size_t kMaxAttributeBytes = 1024;
constexpr std::size_t kMaxTokenSignatureBytes = 132;  // P-521

// One login must not initialise a library while another one finalises it.
std::mutex& LibraryMutex() {
  static std::mutex mutex;
  return mutex;
}

template <std::size_t kSize>
std::string WithoutPadding(const unsigned char (&field)[kSize]) {
  const std::string_view text(reinterpret_cast<const char*>(field), kSize);
  return std::string(text.substr(0, text.find_last_not_of(std::string_view(" \0", 2)) + 1));
}

CK_BYTE* BytesOf(std::string& text) { return reinterpret_cast<CK_BYTE*>(text.data()); }

// Finds a library as Fabric does, by the rules of dlopen. It is never unloaded, since it may have threads of its own.
Result<std::string> LocateLibrary(const std::string& library) {
  if (library.empty()) return Fail(ErrorCode::kInvalid, "it is not set");
  void* const handle = dlopen(library.c_str(), RTLD_NOW | RTLD_NODELETE);
  if (handle == nullptr) return Fail(ErrorCode::kInvalid, "{}", dlerror());
  link_map* loaded = nullptr;
  std::error_code error;
  const bool is_known = dlinfo(handle, RTLD_DI_LINKMAP, static_cast<void*>(&loaded)) == 0;
  std::string path = std::filesystem::absolute(is_known ? loaded->l_name : library, error).string();
  dlclose(handle);
  return path;
}

}  // namespace

struct Pkcs11Login::Slot {
  CK_SLOT_ID id = 0;
  CK_TOKEN_INFO token{};
};

Result<std::shared_ptr<Pkcs11Login>> Pkcs11Login::Open(const config::Pkcs11Keys& settings, PinGuard& guard) {
  std::shared_ptr<Pkcs11Login> login(new Pkcs11Login(settings.label));
  if (const auto loaded = login->Load(settings.library); !loaded) {
    return base::Wrap(loaded.error(), "peer.BCCSP.PKCS11.Library '{}' cannot be used", settings.library);
  }
  GRAPEVINE_ASSIGN(const auto& slot, login->FindSlot());
  login->slot_ = slot.id;
  GRAPEVINE_TRY(login->LogIn(slot, settings.pin, guard));
  return login;
}

Pkcs11Login::~Pkcs11Login() {
  for (const Session session : idle_) module_->C_CloseSession(session);
  const std::scoped_lock lock(LibraryMutex());
  if (is_initialized_) p11_kit_module_finalize(module_);
  if (module_ != nullptr) p11_kit_module_release(module_);
}

Result<void> Pkcs11Login::Load(const std::string& library) {
  GRAPEVINE_ASSIGN(const auto& path, LocateLibrary(library));
  const std::scoped_lock lock(LibraryMutex());
  p11_kit_be_quiet();
  module_ = p11_kit_module_load(path.c_str(), 0);
  if (module_ == nullptr) return Fail(ErrorCode::kInvalid, "it is not a PKCS #11 library");
  const CK_RV status = p11_kit_module_initialize(module_);
  is_initialized_ = status == CKR_OK;
  if (is_initialized_) return {};
  return Fail(ErrorCode::kUnavailable,
              "C_Initialize fails: {} ({:#x}); the library may not find its own configuration or its device",
              p11_kit_strerror(status), status);
}

Result<Pkcs11Login::Slot> Pkcs11Login::FindSlot() {
  CK_ULONG count = 0;
  CK_RV status = module_->C_GetSlotList(CK_TRUE, nullptr, &count);
  std::vector<CK_SLOT_ID> ids(status == CKR_OK ? count : 0);
  if (!ids.empty()) status = module_->C_GetSlotList(CK_TRUE, ids.data(), &count);
  if (status != CKR_OK) return Failure("C_GetSlotList", status);
  ids.resize(count);
  std::vector<std::string> others;
  for (const CK_SLOT_ID id : ids) {
    Slot slot{.id = id};
    if (module_->C_GetTokenInfo(id, &slot.token) != CKR_OK) continue;
    const std::string label = WithoutPadding(slot.token.label);
    if (label.empty() && (slot.token.flags & CKF_TOKEN_INITIALIZED) == 0) continue;
    if (label == label_) return slot;
    others.push_back("'" + label + "'");
  }
  return Fail(ErrorCode::kUnavailable, "no token with the label '{}' (peer.BCCSP.PKCS11.Label) is present; {}", label_,
              others.empty() ? "the library sees no token at all"
                             : fmt::format("the library sees {}", fmt::join(others, ", ")));
}

Result<void> Pkcs11Login::LogIn(const Slot& slot, const std::string& pin, PinGuard& guard) {
  const CK_FLAGS flags = slot.token.flags;
  const std::string token = WithoutPadding(slot.token.serialNumber) + label_;
  const auto refused = [&] {
    return Fail(ErrorCode::kDenied, "token '{}' has refused the PIN; {}", label_, guard.DescribeRefusal());
  };
  if (pin.empty() && (flags & CKF_LOGIN_REQUIRED) == 0) return {};
  if (pin.empty() && (flags & CKF_PROTECTED_AUTHENTICATION_PATH) == 0) {
    return Fail(ErrorCode::kDenied, "token '{}' wants a PIN, and peer.BCCSP.PKCS11.Pin is not set", label_);
  }
  if ((flags & CKF_USER_PIN_LOCKED) != 0) {
    return Fail(ErrorCode::kDenied, "the PIN of token '{}' is locked; its security officer must set a new one", label_);
  }
  if (guard.WasRefusedBy(token)) return refused();
  if ((flags & CKF_USER_PIN_FINAL_TRY) != 0) {
    return Fail(ErrorCode::kDenied,
                "one more wrong PIN would lock token '{}', so none is tried; log in once with the token's own tool",
                label_);
  }
  return InSession([&](Session session) -> Result<void> {
    std::string copy = pin;
    const CK_RV status = module_->C_Login(session, CKU_USER, pin.empty() ? nullptr : BytesOf(copy), pin.size());
    if (status == CKR_OK) guard.NoteSuccess();
    if (status == CKR_OK || status == CKR_USER_ALREADY_LOGGED_IN) return {};
    if (status != CKR_PIN_INCORRECT && status != CKR_PIN_INVALID && status != CKR_PIN_LEN_RANGE) {
      return Failure("C_Login", status);
    }
    guard.NoteRefusal(token);
    return refused();
  });
}

// The peer changes nothing in the token, but some tokens have only the read-write sessions that Fabric asks for.
Pkcs11Login::Object Pkcs11Login::OpenSession(Session& session) {
  if (const CK_FLAGS known = session_flags_; known != 0)
    return module_->C_OpenSession(slot_, known, nullptr, nullptr, &session);
  CK_FLAGS flags = CKF_SERIAL_SESSION;
  CK_RV status = module_->C_OpenSession(slot_, flags, nullptr, nullptr, &session);
  if (status != CKR_OK) {
    flags |= CKF_RW_SESSION;
    const CK_RV writable = module_->C_OpenSession(slot_, flags, nullptr, nullptr, &session);
    if (writable != CKR_TOKEN_WRITE_PROTECTED) status = writable;
  }
  if (status == CKR_OK) session_flags_ = flags;
  return status;
}

// A session does one thing at a time. Callers wait for each other if the token has no more sessions.
Result<Pkcs11Login::Session> Pkcs11Login::TakeSession() {
  std::unique_lock lock(mutex_);
  if (idle_.empty()) {
    ++busy_;
    lock.unlock();
    Session session = 0;
    const CK_RV status = OpenSession(session);
    if (status == CKR_OK) return session;
    lock.lock();
    --busy_;
    session_returned_.notify_all();
    if (status == CKR_SESSION_COUNT) session_returned_.wait(lock, [this] { return !idle_.empty() || busy_ == 0; });
    if (idle_.empty()) return Failure("C_OpenSession", status);
  }
  const Session session = idle_.back();
  idle_.pop_back();
  ++busy_;
  return session;
}

template <typename Use>
auto Pkcs11Login::InSession(Use use) -> decltype(use(Session())) {
  GRAPEVINE_ASSIGN(const auto& session, TakeSession());
  auto result = use(session);
  const std::scoped_lock lock(mutex_);
  idle_.push_back(session);
  --busy_;
  session_returned_.notify_all();
  return result;
}

// Finds the EC keys of a class whose `attribute` has `value`, or all of them if there is no value.
Result<std::vector<Pkcs11Login::Object>> Pkcs11Login::Find(Session session, Object kind, Object attribute,
                                                           std::optional<std::string> value) {
  CK_KEY_TYPE type = CKK_EC;
  std::vector<CK_ATTRIBUTE> wanted = {{CKA_CLASS, &kind, sizeof(kind)}, {CKA_KEY_TYPE, &type, sizeof(type)}};
  if (value) wanted.push_back({attribute, value->data(), value->size()});
  CK_RV status = module_->C_FindObjectsInit(session, wanted.data(), wanted.size());
  if (status != CKR_OK) return Failure("C_FindObjectsInit", status);
  std::vector<Object> objects(kMaxFoundKeys);
  CK_ULONG count = 0;
  status = module_->C_FindObjects(session, objects.data(), objects.size(), &count);
  module_->C_FindObjectsFinal(session);
  if (status != CKR_OK) return Failure("C_FindObjects", status);
  objects.resize(count);
  return objects;
}

std::optional<std::string> Pkcs11Login::ReadAttribute(Session session, Object object, Object type) const {
  std::string value(kMaxAttributeBytes, '\0');
  CK_ATTRIBUTE attribute{type, value.data(), value.size()};
  if (module_->C_GetAttributeValue(session, object, &attribute, 1) != CKR_OK) return std::nullopt;
  return value.substr(0, attribute.ulValueLen);
}

Result<std::vector<Pkcs11Login::Object>> Pkcs11Login::FindPrivateKeys(base::ByteView id) {
  return InSession([&](Session session) { return Find(session, CKO_PRIVATE_KEY, CKA_ID, std::string(id)); });
}

Result<std::vector<std::string>> Pkcs11Login::FindIdsOfPoint(base::ByteView point) {
  return InSession([&](Session session) -> Result<std::vector<std::string>> {
    const std::string encoded = crypto::DerOctetString(point);
    auto keys = Find(session, CKO_PUBLIC_KEY, CKA_EC_POINT, encoded);
    // Some libraries, such as YubiHSM's, cannot search by this attribute, but they show it.
    const bool is_matched = keys && !keys->empty();
    if (!is_matched) keys = Find(session, CKO_PUBLIC_KEY, CKA_EC_POINT, std::nullopt);
    if (!keys) return std::unexpected(keys.error());
    std::vector<std::string> ids;
    for (const Object key : *keys) {
      if (!is_matched && ReadAttribute(session, key, CKA_EC_POINT) != encoded) continue;
      if (auto id = ReadAttribute(session, key, CKA_ID)) ids.push_back(std::move(*id));
    }
    return ids;
  });
}

Result<std::string> Pkcs11Login::Sign(Object key, base::ByteView digest) {
  return InSession([&](Session session) -> Result<std::string> {
    CK_MECHANISM mechanism{CKM_ECDSA, nullptr, 0};
    CK_RV status = module_->C_SignInit(session, &mechanism, key);
    if (status == CKR_KEY_FUNCTION_NOT_PERMITTED || status == CKR_KEY_TYPE_INCONSISTENT) {
      return Fail(ErrorCode::kNotFound, "{}", p11_kit_strerror(status));
    }
    if (status != CKR_OK) return Failure("C_SignInit", status);
    std::string input(digest);
    std::string signature(kMaxTokenSignatureBytes, '\0');
    CK_ULONG size = signature.size();
    status = module_->C_Sign(session, BytesOf(input), input.size(), BytesOf(signature), &size);
    if (status != CKR_OK) return Failure("C_Sign", status);
    signature.resize(size);
    return signature;
  });
}

std::unexpected<base::Error> Pkcs11Login::Failure(const char* function, Object status) const {
  return Fail(ErrorCode::kUnavailable, "token '{}' fails in {}: {} ({:#x})", label_, function, p11_kit_strerror(status),
              status);
}

}  // namespace grapevine::runtime
