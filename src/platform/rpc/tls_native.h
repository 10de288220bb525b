// OpenSSL's side of tls.h; for the files of this library that talk to OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

#include "rpc/tls.h"

namespace grapevine::rpc {

template <auto Free>
struct Freer {
  template <typename T>
  void operator()(T* object) const {
    Free(object);
  }
};
inline void FreeCertificates(STACK_OF(X509) * certificates) { sk_X509_pop_free(certificates, X509_free); }

using X509Ptr = std::unique_ptr<X509, Freer<X509_free>>;
using X509StackPtr = std::unique_ptr<STACK_OF(X509), Freer<FreeCertificates>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Freer<EVP_PKEY_free>>;
using StorePtr = std::unique_ptr<X509_STORE, Freer<X509_STORE_free>>;
using BioPtr = std::unique_ptr<BIO, Freer<BIO_free>>;
using ContextPtr = std::unique_ptr<SSL_CTX, Freer<SSL_CTX_free>>;
using SslPtr = std::unique_ptr<SSL, Freer<SSL_free>>;

struct TlsIdentity::Native {
  X509Ptr leaf;
  X509StackPtr chain;  // what follows the leaf
  KeyPtr key;
  DigestSigner signer{};
};

struct TlsTrust::Native {
  StorePtr store;
  X509StackPtr certificates;
};

// Callbacks for SSL_set_verify that accept what only OpenSSL objects to in a server or client: a star for all names of
// a top-level domain (*.local), a key usage that does not fit, and "any" as extended key usage. If the
// connection has application data, that is a std::string, which gets the description of a refusal.
using VerifyCallback = int (*)(int good, X509_STORE_CTX* verification);
VerifyCallback AcceptServerAsGo();
VerifyCallback AcceptClientAsGo();
// Works like NamesHost in tls.h, on a parsed certificate.
bool NamesHost(X509* certificate, const std::string& host);

// Makes a key that has the certificate's public half and leaves signing to `sign`. Null unless that is an ECDSA key.
KeyPtr MakeDelegatingKey(X509* certificate, DigestSigner sign);
// Takes the reason why such a key has last failed on this thread; empty if none has.
std::string TakeSignerError();

// Takes the reason out of the error queue of this thread; "unknown error" when there is none.
std::string TakeOpenSslError();
// DER of a certificate.
base::Bytes EncodeCertificate(X509* certificate);

}  // namespace grapevine::rpc
