// Reads the definitions of indexes as CouchDB's request _index does.
#include <openssl/evp.h>

#include <array>
#include <utility>

#include "crypto/openssl_check.h"
#include "query/index.h"
#include "query/options.h"
#include "query/term.h"

namespace grapevine::query {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Returns the name that CouchDB makes up where the definition has none: the SHA-1 of all that the definition says. It
// decides between indexes that serve a query equally well.
std::string MakeUpName(const Value& request) {
  TermWriter terms;
  const auto option = [&](ByteView tag, ByteView key, const Value& usual, ByteView usual_atom) {
    terms.Tuple(2);
    terms.Atom(tag);
    const Value* given = request.Find(key);
    given == nullptr && !usual_atom.empty() ? terms.Atom(usual_atom) : terms.Add(given == nullptr ? usual : *given);
  };
  terms.Byte(term::kVersion);
  terms.Tuple(2);
  terms.Add(*request.Find("index"));
  terms.BeginList(6);
  option("ddoc", "ddoc", {}, "auto_name");
  option("def", "index", {}, {});
  option("name", "name", {}, "auto_name");
  option("partitioned", "partitioned", {}, "db_default");
  option("type", "type", {std::string("json")}, {});
  option("w", "w", {Number{.value = 2, .is_integer = true}}, {});
  terms.EndList();
  const std::string bytes = terms.Take();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  crypto::Required(EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha1(), nullptr));
  return base::ToHex(ByteView(reinterpret_cast<const char*>(digest.data()), size));
}

Result<void> CheckRequest(const Value& request) {
  GRAPEVINE_TRY(CheckKeys(request, {"index", "type", "name", "ddoc", "w", "partitioned"}));
  GRAPEVINE_TRY(CheckPositive(request, "w"));
  if (const Value* type = request.Find("type"); type != nullptr && !IsSame(*type, {std::string("json")})) {
    return Fail(ErrorCode::kInvalid, "it is of type {}, not \"json\"", Write(*type));
  }
  if (const Value* is_so = request.Find("partitioned"); is_so != nullptr && !IsSame(*is_so, {false})) {
    return Fail(ErrorCode::kInvalid, "it is partitioned, and the databases of peers are not");
  }
  for (const ByteView key : {"name", "ddoc"}) {
    const Value* name = request.Find(key);
    if (name != nullptr && (name->As<std::string>() == nullptr || name->As<std::string>()->empty())) {
      return Fail(ErrorCode::kInvalid, "{} is no name", Write(*name));
    }
  }
  return CheckKeys(*request.Find("index"), {"fields", "partial_filter_selector"});
}

}  // namespace

Result<Index> ParseIndex(ByteView text) {
  const auto request = ParseAsked(text);
  const Value* definition = request ? request->Find("index") : nullptr;
  const Value* fields = definition == nullptr ? nullptr : definition->Find("fields");
  if (fields == nullptr) return Fail(ErrorCode::kInvalid, "it has no \"index\" with \"fields\"");
  GRAPEVINE_TRY(CheckRequest(*request));
  GRAPEVINE_ASSIGN(auto&& sort, ReadSort(*fields));
  const auto name_in = [&](ByteView key) {
    const Value* name = request->Find(key);
    return name == nullptr ? MakeUpName(*request) : *name->As<std::string>();
  };
  Index index{.design = name_in("ddoc"), .name = name_in("name"), .columns = std::move(sort.fields)};
  if (index.design.starts_with(kDesignPrefix)) index.design.erase(0, kDesignPrefix.size());
  if (const Value* filter = definition->Find("partial_filter_selector")) {
    GRAPEVINE_TRY(Selector::Parse(*filter));
    if (!filter->As<Value::Object>()->empty()) index.filter = *filter;
  }
  return index;
}

}  // namespace grapevine::query
