#include "project/yaml_tree.h"

#include <yaml-cpp/exceptions.h>

#include "base/text.h"
#include "client/printable.h"
#include "encoding/decode.h"

namespace grapevine::tools::project {

base::Result<YamlNode> ReadYamlTree(const std::string& text, const std::string& file) {
  using base::ErrorCode;
  if (text.size() > kMaxYamlBytes) {
    return base::Fail(ErrorCode::kInvalid, "{}: is larger than {} MB; is it the right file?", file,
                      kMaxYamlBytes >> 20);
  }
  const std::string decoded = encoding::DecodeText(text);
  try {
    return base::ParseYamlTree(decoded);
  } catch (const YamlError& error) {
    return base::Fail(ErrorCode::kInvalid, "{}:{}: {}{}", file, error.line, Printable(error.problem),
                      base::FindInvisibleCause(decoded, error.line));
  } catch (const YAML::Exception& error) {
    std::string remedy = base::FindInvisibleCause(decoded, error.mark.line + 1);
    if (error.msg.contains("anchor is not defined")) remedy = "; define &NAME above this line, or correct the *NAME";
    if (remedy.empty()) remedy = "; check the indentation, colons and quotes up to this line";
    return base::Fail(ErrorCode::kInvalid, "{}:{}: {}{}", file, error.mark.line + 1, Printable(error.msg), remedy);
  }
}

}  // namespace grapevine::tools::project
