// Released programs invoke chaincodes with a function that takes each request as a protobuf object.
#include <utility>

#include "chaincode/chaincodes.h"

namespace grapevine::chaincode {

namespace {

ServeRequest ServeDecoded(AnswerRequest answer) {
  return [answer = std::move(answer)](const Request& request, Responder respond) {
    return answer(request.Decode(), std::move(respond));
  };
}

}  // namespace

base::Handle ChaincodeStream::Invoke(Invocation invocation, base::Duration timeout, AnswerRequest answer, Ended ended) {
  return Execute(std::move(invocation), timeout, ServeDecoded(std::move(answer)), std::move(ended));
}

base::Handle Chaincodes::Invoke(const std::string& package_id, Invocation invocation, AnswerRequest answer,
                                Ended ended) {
  return Execute(package_id, std::move(invocation), ServeDecoded(std::move(answer)), std::move(ended));
}

}  // namespace grapevine::chaincode
