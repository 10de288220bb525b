#include "ca/recorded_client.h"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "base/base64.h"
#include "base/utc_time.h"
#include "crypto/der.h"
#include "crypto/openssl_pointer.h"
#include "msp/pem.h"

namespace grapevine::ca {
namespace {

using nlohmann::json;

void Demand(bool holds, const std::string& problem) {
  if (!holds) throw std::runtime_error(problem);
}

template <typename T>
T Must(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}

std::string WholeFile(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  Demand(file.good(), "cannot read " + path.string());
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

std::string Replaced(std::string text, const std::string& from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

std::string BytesOf(const ASN1_STRING* text) {
  Demand(text != nullptr, "a field is missing");
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

std::string DottedOid(const ASN1_OBJECT* object) {
  std::array<char, 128> text{};
  OBJ_obj2txt(text.data(), static_cast<int>(text.size()), object, 1);
  return text.data();
}

void AddAffiliations(const json& tree, const std::string& prefix, std::set<std::string>& names) {
  if (tree.is_string()) names.insert(prefix + tree.get<std::string>());
  if (!tree.is_structured()) return;
  for (auto item = tree.begin(); item != tree.end(); ++item) {
    if (tree.is_object()) names.insert(prefix + item.key());
    AddAffiliations(*item, tree.is_object() ? prefix + item.key() + "." : prefix, names);
  }
}

std::string WithHighS(const std::string& signature) {
  crypto::EcdsaSignature parts = Must(crypto::ParseEcdsaSignature(signature, crypto::TrailingBytes::kRefused));
  const std::string low = std::string(32 - parts.s.size(), '\0') + parts.s;
  parts.s = Must(base::FromHex("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551"));
  int borrow = 0;
  for (std::size_t i = low.size(); i-- > 0;) {
    const int difference = static_cast<unsigned char>(parts.s[i]) - static_cast<unsigned char>(low[i]) - borrow;
    borrow = difference < 0 ? 1 : 0;
    parts.s[i] = static_cast<char>(difference);
  }
  return crypto::EncodeEcdsaSignature(parts);
}

json DescribeSubject(const X509_NAME* name) {
  std::vector<std::string> parts;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    parts.resize(static_cast<std::size_t>(X509_NAME_ENTRY_set(entry)) + 1);
    parts.back() += fmt::format("{}{}={}", parts.back().empty() ? "" : "+",
                                OBJ_nid2sn(OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry))),
                                BytesOf(X509_NAME_ENTRY_get_data(entry)));
  }
  return parts;
}

std::string DescribeAlternativeName(const GENERAL_NAME* name) {
  const std::string value = BytesOf(name->d.ia5);
  if (name->type == GEN_DNS) return "DNSName:" + value;
  if (name->type == GEN_EMAIL) return "RFC822Name:" + value;
  if (name->type == GEN_URI) return "UniformResourceIdentifier:" + value;
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(value.size() == 4 ? AF_INET : AF_INET6, value.data(), text.data(), text.size());
  return std::string("IPAddress:") + text.data();
}

void DescribeExtensions(X509* certificate, json& described) {
  unsigned bit = KU_DIGITAL_SIGNATURE;
  for (const char* usage : {"digital_signature", "content_commitment", "key_encipherment", "data_encipherment",
                            "key_agreement", "key_cert_sign", "crl_sign"}) {
    if ((X509_get_key_usage(certificate) & bit) != 0) described["key_usage"].push_back(usage);
    bit >>= 1;
  }
  const crypto::OpenSslPointer<EXTENDED_KEY_USAGE, EXTENDED_KEY_USAGE_free> usages(
      static_cast<EXTENDED_KEY_USAGE*>(X509_get_ext_d2i(certificate, NID_ext_key_usage, nullptr, nullptr)));
  for (int i = 0; i < sk_ASN1_OBJECT_num(usages.get()); ++i) {
    described["extended_key_usage"].push_back(DottedOid(sk_ASN1_OBJECT_value(usages.get(), i)));
  }
  const crypto::OpenSslPointer<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    described["alternative_names"].push_back(DescribeAlternativeName(sk_GENERAL_NAME_value(names.get(), i)));
  }
  for (int i = 0; i < X509_get_ext_count(certificate); ++i) {
    auto* const extension = X509_get_ext(certificate, i);
    if (DottedOid(X509_EXTENSION_get_object(extension)) != "1.2.3.4.5.6.7.8.1") continue;
    described["attributes"] = BytesOf(X509_EXTENSION_get_data(extension));
  }
}

// `read` is a function such as d2i_X509_CRL.
template <typename Object>
Object* FromPemText(const std::string& pem, Object* (*read)(Object**, const unsigned char**, long)) {
  const std::string der = msp::DecodePem(pem).value().content;
  const auto* position = reinterpret_cast<const unsigned char*>(der.data());
  Object* const object = read(nullptr, &position, static_cast<long>(der.size()));
  Demand(object != nullptr, "OpenSSL cannot read " + pem);
  return object;
}

}  // namespace

json ReadRecordedIndex(const std::filesystem::path& folder) { return json::parse(WholeFile(folder / "index.json")); }

json WithSortedLists(json value) {
  if (!value.is_structured()) return value;
  for (auto item = value.begin(); item != value.end(); ++item) {
    if (value.is_array() || item.key() != "Cert") *item = WithSortedLists(std::move(*item));
  }
  if (value.is_array()) std::sort(value.begin(), value.end());
  return value;
}

RecordedClient::RecordedClient(std::filesystem::path folder, const json& index, const std::string& server)
    : now(ParseRfc3339(index.at("time").get<std::string>()).value()), folder_(std::move(folder)) {
  const json& setup = index.at("servers").at(server);
  settings = {.name = setup.at("name"),
              .certificate = ReadFile(setup.at("certificate")),
              .key = ReadFile(setup.at("key")),
              .max_enrollments = setup.at("max_enrollments"),
              .allows_removal = setup.at("allow_remove"),
              .accepts_old_tokens = setup.at("old_tokens")};
  settings.random_bytes = [this](std::size_t count) {
    std::string bytes(count, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.Next());
    return bytes;
  };
  const std::string bootstrap = setup.at("bootstrap");
  const std::string id = bootstrap.substr(0, bootstrap.find(':'));
  settings.configured.identities[id] = BootstrapIdentity(id, bootstrap.substr(id.size() + 1));
  AddAffiliations(setup.at("affiliations"), "", settings.configured.affiliations);
  root_ = Must(msp::Certificate::FromPem(settings.certificate));
  aki_ = ShortHex(base::ToHex(root_->subject_key_identifier().value()));
  Restart();
}

void RecordedClient::Restart() { authority.emplace(Must(Authority::Open(settings, disk, "ca"))); }

std::string RecordedClient::ReadFile(const std::string& name) const { return WholeFile(folder_ / name); }

std::string RecordedClient::Fill(const std::string& text) const {
  std::string filled = Replaced(text, "{{aki}}", aki_);
  for (const auto& [name, kept] : certificates_) filled = Replaced(filled, "{{serial:" + name + "}}", kept.serial);
  for (const auto& [name, secret] : secrets_) filled = Replaced(filled, "{{secret:" + name + "}}", secret);
  if (const auto at = filled.find("{{csr:"); at != std::string::npos) {
    const std::string name = filled.substr(at + 6, filled.find("}}", at) - at - 6);
    const std::string quoted = json(ReadFile("csr/" + name + ".pem")).dump();
    filled = Replaced(filled, "{{csr:" + name + "}}", quoted.substr(1, quoted.size() - 2));
  }
  return filled;
}

std::string RecordedClient::MakeToken(const json& auth, const Request& request) const {
  using base::EncodePaddedBase64;
  const std::string name = auth.at("token");
  const auto kept = certificates_.find(name);
  const bool is_kept = kept != certificates_.end();
  const std::string certificate = EncodePaddedBase64(is_kept ? kept->second.pem : ReadFile("keys/" + name + ".crt"));
  const std::string key = ReadFile("keys/" + auth.value("key", is_kept ? kept->second.key : name) + ".key");
  std::string text = EncodePaddedBase64(auth.value("signed_body", request.body)) + "." + certificate;
  if (!auth.value("old_form", false)) {
    text = auth.value("signed_method", request.method) + "." +
           EncodePaddedBase64(auth.value("signed_target", request.target)) + "." + text;
  }
  const std::string signature = Must(Must(crypto::PrivateKey::FromPem(key)).Sign(text));
  return certificate + "." + EncodePaddedBase64(auth.value("high_s", false) ? WithHighS(signature) : signature);
}

Request RecordedClient::MakeRequest(const json& recorded) const {
  Request request{
      .method = recorded.at("method"), .target = Fill(recorded.at("target")), .body = Fill(recorded.value("body", ""))};
  const json auth = recorded.value("auth", json::object());
  if (auth.contains("header")) request.authorization = auth["header"];
  if (auth.contains("basic")) request.authorization = "Basic " + base::EncodePaddedBase64(Fill(auth["basic"]));
  if (auth.contains("token")) request.authorization = MakeToken(auth, request);
  return request;
}

json RecordedClient::Ask(const json& recorded) {
  const Request request = MakeRequest(recorded);
  Answer answer;
  for (int i = recorded.value("repeat", 1); i > 0; --i) answer = authority->Handle(request, now);
  notice = answer.notice;
  json seen = {{"status", answer.response.status}};
  // An HTTP server leaves the body out of its answer to HEAD.
  if (request.method != "HEAD" && answer.response.body.starts_with('{')) {
    seen["json"] = Describe(json::parse(answer.response.body), "", recorded);
  }
  for (const auto& [name, value] : answer.response.headers) {
    if (name == "Location") seen["location"] = value;
  }
  return WithSortedLists(std::move(seen));
}

std::string RecordedClient::NameOfSerial(const std::string& hex) const {
  const auto found = std::ranges::find_if(certificates_, [&](const auto& kept) { return kept.second.serial == hex; });
  return found == certificates_.end() ? "unknown" : found->first;
}

json RecordedClient::Describe(const json& value, const std::string& key, const json& recorded) {
  if (value.is_structured()) {
    json described = value;
    for (auto item = described.begin(); item != described.end(); ++item) {
      *item = Describe(*item, value.is_object() ? item.key() : "", recorded);
    }
    return described;
  }
  if (!value.is_string()) return value;
  std::string text = value;
  const std::string decoded = base::DecodeBase64(text).value_or("");
  if (key == "IssuerPublicKey" || key == "IssuerRevocationPublicKey" || key == "Version") return "{{text}}";
  if (key == "CAChain" && Must(msp::Certificate::FromPem(decoded))->der() == root_->der()) return "{{chain}}";
  if (key == "Cert") return DescribeCertificate(decoded, recorded);
  if (key == "CRL" && !text.empty()) return DescribeRevocationList(decoded);
  if (key == "Serial") return "{{serial:" + NameOfSerial(text) + "}}";
  if (key == "AKI" && text == aki_) return "{{aki}}";
  if (key == "PEM") {
    return "{{certificate:" + NameOfSerial(ShortHex(Must(msp::Certificate::FromPem(text))->serial())) + "}}";
  }
  if (key == "secret" && recorded.contains("keep_secret") && !text.empty()) {
    const std::string name = recorded["keep_secret"];
    secrets_[name] = text;
    return "{{secret:" + name + "}}";
  }
  if (key != "message") return value;
  for (const auto& [name, kept] : certificates_) text = Replaced(text, kept.serial, "{{serial:" + name + "}}");
  text = Replaced(text, aki_, "{{aki}}");
  return text.substr(0, recorded.value("message_begins", text).size());
}

json RecordedClient::DescribeCertificate(const std::string& pem, const json& recorded) {
  const msp::CertificatePtr certificate = Must(msp::Certificate::FromPem(pem));
  certificates_[recorded.value("keep", "")] = {pem, ShortHex(certificate->serial()), recorded.value("key", "")};
  const crypto::OpenSslPointer<X509_REQ, X509_REQ_free> request(
      FromPemText(json::parse(Fill(recorded.at("body"))).at("certificate_request"), d2i_X509_REQ));
  X509* const x509 = certificate->x509();
  Demand(certificate->issuer() == root_->subject() && certificate->CheckSignatureFrom(*root_), "not of the root");
  Demand(EVP_PKEY_eq(X509_get0_pubkey(x509), X509_REQ_get0_pubkey(request.get())) == 1, "not the request's key");
  Demand(BytesOf(X509_get0_authority_key_id(x509)) == root_->subject_key_identifier(), "another key identifier");
  json described = {{"subject", DescribeSubject(X509_get_subject_name(x509))},
                    {"not_before", base::FormatRfc3339(certificate->not_before())},
                    {"days_left", std::chrono::round<std::chrono::days>(certificate->not_after() - now).count()},
                    {"is_ca", certificate->is_ca()}};
  DescribeExtensions(x509, described);
  return described;
}

json RecordedClient::DescribeRevocationList(const std::string& pem) const {
  const crypto::OpenSslPointer<X509_CRL, X509_CRL_free> list(FromPemText(pem, d2i_X509_CRL));
  Demand(X509_CRL_verify(list.get(), X509_get0_pubkey(root_->x509())) == 1, "the root has not signed the CRL");
  json revoked = json::array();
  const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    const ASN1_INTEGER* const serial = X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));
    revoked.push_back(NameOfSerial(ShortHex(msp::IntegerText(serial))));
  }
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, X509_CRL_get0_lastUpdate(list.get()), X509_CRL_get0_nextUpdate(list.get()));
  return {{"revoked", revoked}, {"hours", days * 24 + seconds / 3600}};
}

}  // namespace grapevine::ca
